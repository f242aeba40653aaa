import { detect, type Decoders } from "../formats/decode";
import { visible } from "../page/words";
import { read } from "./reading";
import { wholeOf, type KafkaRecord, type SchemaReading } from "./search";

export function download(name: string, content: BlobPart) {
    const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    URL.revokeObjectURL(href);
}

const schemaOf = (reading?: SchemaReading) =>
    reading && Object.fromEntries(Object.entries(reading).filter(([name, value]) => value !== null && name !== "json" && name !== "isCut"));

/** One record after the other, because the node runs only a few searches at once. */
async function decodeAll(topic: string, previews: KafkaRecord[], decoders: Decoders) {
    const rows = [];
    for (const preview of previews) {
        const record = await wholeOf(topic, preview);
        const key = read(record, "key", decoders),
            value = read(record, "value", decoders);
        const headers = record.headers.map((header) => ({ key: header.key, value: detect(header.value).text }));
        const schemas = { keySchema: schemaOf(record.keySchema), valueSchema: schemaOf(record.valueSchema) };
        const { keyAsPasted, valueAsPasted, ...fields } = record;
        rows.push({ ...fields, key: key.text, value: value.text, headers, keyFormat: key.format, valueFormat: value.format, ...schemas });
    }
    return rows;
}

export const downloadJson = async (topic: string, records: KafkaRecord[], decoders: Decoders) =>
    download(`${topic}.json`, visible(JSON.stringify(await decodeAll(topic, records, decoders), null, 2)));

/** Where a spreadsheet may begin a cell with a formula. One that splits at semicolons or tabs ignores our quotes, so it also splits at line breaks. */
const formulaStart = /(?<=^|[;\t\n])(?=(?:[^\S\t\n]|")*[=+\-@])/g;

/** An apostrophe keeps a spreadsheet from running a cell as a formula. */
const cell = (text: string | null) => (text === null ? "" : `"${visible(text).replace(formulaStart, "'").replaceAll('"', '""')}"`);

export async function downloadCsv(topic: string, records: KafkaRecord[], decoders: Decoders) {
    const lines = (await decodeAll(topic, records, decoders)).map((row) =>
        [row.partition, row.offset, row.timestamp, cell(row.key), cell(row.value), cell(JSON.stringify(row.headers)), row.transaction].join(),
    );
    download(`${topic}.csv`, ["partition,offset,timestamp,key,value,headers,transaction", ...lines, ""].join("\r\n"));
}
