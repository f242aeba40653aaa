import { fromBase64 } from "../formats/bytes";
import { asInteger, detect, type Decoded, type Decoders } from "../formats/decode";
import { unescaped } from "../formats/json";
import { offsetsText, offsetsTopic } from "../formats/offsets";
import type { KafkaRecord, Part, SchemaReading, SchemaType } from "./search";

export const languageOf = (type: SchemaType) => (type === "Json" ? "JSON Schema" : type);

const sizeOf = (base64: string) => Math.floor((base64.replace(/=+$/, "").length * 3) / 4);

/** As in the node's filters: eight bytes that no text begins like. */
const isLong = (base64: string | null) => !!base64 && sizeOf(base64) === 8 && [0, 0xff].includes(fromBase64(base64)[0]);

/** A key or a value as the page shows it. A format that the user has chosen goes before the record's registered schema. */
export function read(record: KafkaRecord, part: Part, decoders: Decoders, topic?: string): Decoded & { schema?: SchemaReading } {
    const internal = topic === offsetsTopic && decoders[part] === detect && offsetsText(record, part);
    if (internal) return { text: internal, format: "JSON" };
    const schema = decoders[part] === detect ? record[`${part}Schema`] : undefined;
    const reading = record[`${part}AsPasted`] ?? schema;
    if (reading?.json) return { text: unescaped(reading.json), format: languageOf(reading.type!), message: reading.message, schema };
    if (decoders[part] === detect && !reading && isLong(record[part])) return { ...asInteger(record[part]), format: "Long" };
    const decoded = decoders[part](record[part], { isCut: !!record.whole && record.whole[part] > sizeOf(record[part] ?? "") });
    return { ...decoded, fault: decoded.fault ?? reading?.fault ?? undefined, schema };
}
