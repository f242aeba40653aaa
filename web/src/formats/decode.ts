import { messageOf } from "../page/api";
import { fromBase64, prefixLength, readFloat, toHex, toTextIn } from "./bytes";
import { unescaped } from "./json";

export interface Format {
    name: string;
    schema?: string;
    message?: string;
    encoding?: string;
}

export interface Decoded {
    text: string | null;
    /** The text as it is stored, if that differs in its escapes. */
    exact?: string;
    format: string;
    /** The Protobuf message. */
    message?: string | null;
    fault?: string;
}

interface Context {
    /** The bytes are only the beginning. */
    isCut?: boolean;
}

/** Turns Base64 into text. Bytes that do not fit the format come out as hex, with the reason. */
type Decoder = (base64: string | null, context?: Context) => Decoded;

export type Decoders = Record<"key" | "value", Decoder>;

export const formatNames = {
    Detect: "Detect: registered schema, JSON, text or hex",
    JSON: "JSON",
    Text: "Text",
    Integer: "Integer (short, int or long)",
    Float: "Float or double",
    Avro: "Avro",
    Protobuf: "Protobuf",
    Hex: "Hex",
};

/** Big-endian, as Kafka's serializers write numbers. */
function toInteger(bytes: Uint8Array) {
    if (![2, 4, 8].includes(bytes.length)) throw new Error("An integer has 2, 4 or 8 bytes.");
    return String(
        BigInt.asIntN(
            bytes.length * 8,
            bytes.reduce((value, byte) => (value << 8n) | BigInt(byte), 0n),
        ),
    );
}

function toFloat(bytes: Uint8Array) {
    if (![4, 8].includes(bytes.length)) throw new Error("A float has 4 bytes, and a double 8.");
    const view = new DataView(bytes.buffer);
    return String(bytes.length === 4 ? readFloat(view) : view.getFloat64(0));
}

/** Throws unless JSON follows what a registry's serializer or a byte order mark has put in front of it. */
function toJson(bytes: Uint8Array, { isCut }: Context) {
    const text = toTextIn("utf-8", bytes.subarray(prefixLength(bytes)), isCut).replace(/^\ufeff/, "");
    if (!isCut) JSON.parse(text);
    return { text: unescaped(text), exact: text, format: "JSON" };
}

const decoder =
    (format: string, read: (bytes: Uint8Array, context: Context) => string | Decoded): Decoder =>
    (base64, context = {}) => {
        if (base64 === null) return { text: null, format: "Null" };
        const bytes = fromBase64(base64);
        try {
            const result = read(bytes, context);
            return typeof result === "string" ? { text: result, format } : result;
        } catch (failure) {
            return { text: toHex(bytes), format: "Hex", fault: `This cannot be read as ${format}. ${messageOf(failure)}` };
        }
    };

const textIn = (encoding: string) => decoder("Text", (bytes, { isCut }) => toTextIn(encoding, bytes, isCut));

export const asText = textIn("utf-8"),
    asHex = decoder("Hex", toHex);

export const asInteger = decoder("Integer", toInteger);

/** Small binary numbers are valid UTF-8 too. */
export const isBinary = (text: string) => /[\0-\x08\x0e-\x1a]/.test(text);

/** Strict about the beginning, because that is all there is to check in a preview. */
const jsonStart = /^\s*(\{\s*["}]|\[\s*([[{"\]]|(-?[\d.eE+-]+|true|false|null)\s*[,\]])|")/;

export const detect = decoder("Text", (bytes, context): Decoded => {
    const json = attempt(() => toJson(bytes, context), undefined);
    if (json && jsonStart.test(json.text)) return json;
    const text = attempt(() => toTextIn("utf-8", bytes, context.isCut), "\0");
    return isBinary(text) ? { text: toHex(bytes), format: "Hex" } : { text, format: "Text" };
});

function attempt<T>(read: () => T, otherwise: T) {
    try {
        return read();
    } catch {
        return otherwise;
    }
}

/** Whether the node decodes the format with a pasted schema. */
export const hasSchema = ({ name }: Format) => name === "Avro" || name === "Protobuf";

function standardName(encoding: string) {
    const name = attempt(() => new TextDecoder(encoding).encoding, "");
    if (!name) throw new Error(`The encoding "${encoding}" is unknown. Write a name such as utf-8, latin1, euc-kr, shift_jis, gbk or utf-16le.`);
    return name;
}

/** Throws if the encoding is unknown. */
export function decoderOf({ name, encoding }: Format): Decoder {
    if (hasSchema({ name })) return asHex;
    if (name === "Text") return textIn(standardName(encoding?.trim() || "utf-8"));
    return { JSON: decoder(name, toJson), Hex: asHex, Integer: asInteger, Float: decoder(name, toFloat) }[name] ?? detect;
}
