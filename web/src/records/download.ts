import { detect, type Decoders } from "../formats/decode";
import { visible } from "../page/words";
import type { KafkaRecord } from "./search";

export function download(name: string, content: BlobPart) {
    const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    URL.revokeObjectURL(href);
}

function decoded(record: KafkaRecord, decoders: Decoders) {
    const key = decoders.key(record.key),
        value = decoders.value(record.value);
    const headers = record.headers.map((header) => ({ key: header.key, value: detect(header.value).text }));
    return { ...record, key: key.text, value: value.text, headers, keyFormat: key.format, valueFormat: value.format };
}

export const downloadJson = (topic: string, records: KafkaRecord[], decoders: Decoders) =>
    download(
        `${topic}.json`,
        visible(
            JSON.stringify(
                records.map((record) => decoded(record, decoders)),
                null,
                2,
            ),
        ),
    );

/** An apostrophe keeps a spreadsheet from running a cell as a formula. */
const cell = (text: string | null) => (text === null ? "" : `"${/^\s*[=+\-@]/.test(text) ? "'" : ""}${visible(text).replaceAll('"', '""')}"`);

export function downloadCsv(topic: string, records: KafkaRecord[], decoders: Decoders) {
    const lines = records
        .map((record) => decoded(record, decoders))
        .map((row) => [row.partition, row.offset, row.timestamp, cell(row.key), cell(row.value), cell(JSON.stringify(row.headers)), row.transaction].join());
    download(`${topic}.csv`, ["partition,offset,timestamp,key,value,headers,transaction", ...lines, ""].join("\r\n"));
}
