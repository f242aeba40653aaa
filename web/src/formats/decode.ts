import { messageOf } from "../page/api";
import { avro } from "./avro";
import { fromBase64, toHex, toText } from "./bytes";
import { toJson } from "./json";
import { protobuf } from "./protobuf";

export interface Format {
    name: string;
    schema?: string;
    message?: string;
}

/** Turns Base64 into text. Bytes that do not fit the format come out as hex, with the reason. */
type Decoder = (base64: string | null) => { text: string | null; format: string; fault?: string };

export type Decoders = Record<"key" | "value", Decoder>;

export const formatNames = {
    Detect: "Detect: JSON, text or hex",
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
    return String(bytes.length === 4 ? view.getFloat32(0) : view.getFloat64(0));
}

const decoder =
    (format: string, read: (bytes: Uint8Array) => string): Decoder =>
    (base64) => {
        if (base64 === null) return { text: null, format: "Null" };
        const bytes = fromBase64(base64);
        try {
            return { text: read(bytes), format };
        } catch (failure) {
            return { text: toHex(bytes), format: "Hex", fault: `This cannot be read as ${format}. ${messageOf(failure)}` };
        }
    };

const asText = decoder("Text", toText),
    asHex = decoder("Hex", toHex);

function isJson(text: string) {
    try {
        return typeof JSON.parse(text) === "object";
    } catch {
        return false;
    }
}

export const detect: Decoder = (base64) => {
    const { text, fault } = asText(base64);
    // Small binary numbers are valid UTF-8 too.
    return text === null || fault || /[\0-\x08\x0e-\x1a]/.test(text) ? asHex(base64) : { text, format: isJson(text) ? "JSON" : "Text" };
};

/** Throws if the schema is malformed. */
export function decoderOf({ name, schema = "", message }: Format): Decoder {
    if (name === "Avro" || name === "Protobuf") {
        const read = name === "Avro" ? avro(schema.trim()) : protobuf(schema.trim(), message);
        return decoder(name, (bytes) => toJson(read(bytes)));
    }
    return { Text: asText, Hex: asHex, Integer: decoder(name, toInteger), Float: decoder(name, toFloat) }[name] ?? detect;
}
