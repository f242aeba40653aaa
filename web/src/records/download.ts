import { useEffect, useRef, useState } from "preact/hooks";
import { fromText, toBase64 } from "../formats/bytes";
import { detect, type Decoders } from "../formats/decode";
import { messageOf } from "../page/api";
import { bytes, count, visible } from "../page/words";
import { read } from "./reading";
import { pagesOf, wholeOf, type KafkaRecord, type Query, type SchemaReading } from "./search";

export function download(name: string, content: BlobPart) {
    const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    URL.revokeObjectURL(href);
}

const schemaOf = (reading?: SchemaReading) =>
    reading && Object.fromEntries(Object.entries(reading).filter(([name, value]) => value !== null && name !== "json" && name !== "isCut"));

/** The bytes, if the text does not give them back. `barnabas produce --input json` prefers them. */
const exact = (base64: string | null, text: string | null) => (base64 === null || base64 === toBase64(fromText(text ?? "")) ? undefined : base64);

/** One record after the other, because the node runs only a few searches at once. */
async function decodeAll(topic: string, previews: KafkaRecord[], decoders: Decoders) {
    const rows = [];
    for (const preview of previews) {
        const record = await wholeOf(topic, preview);
        const key = read(record, "key", decoders),
            value = read(record, "value", decoders);
        const headers = record.headers.map((header) => {
            const { text } = detect(header.value);
            return { key: header.key, value: text, valueBase64: exact(header.value, text) };
        });
        const originals = { keyBase64: exact(record.key, key.text), valueBase64: exact(record.value, value.text) };
        const schemas = { keySchema: schemaOf(record.keySchema), valueSchema: schemaOf(record.valueSchema) };
        const { keyAsPasted, valueAsPasted, ...fields } = record;
        rows.push({ ...fields, key: key.text, value: value.text, headers, keyFormat: key.format, valueFormat: value.format, ...schemas, ...originals });
    }
    return rows;
}

export interface FileFormat {
    extension: string;
    head: string;
    entry: (row: Awaited<ReturnType<typeof decodeAll>>[number], isFirst: boolean) => string;
    tail: string;
}

export const json: FileFormat = {
    extension: "json",
    head: "[",
    entry: (row, isFirst) => (isFirst ? "" : ",") + visible(JSON.stringify([row], null, 2).slice(1, -2)),
    tail: "\n]",
};

/** Where a spreadsheet may begin a cell with a formula. One that splits at semicolons or tabs ignores our quotes, so it also splits at line breaks. */
const formulaStart = /(?<=^|[;\t\n])(?=(?:[^\S\t\n]|")*[=+\-@])/g;

/** An apostrophe keeps a spreadsheet from running a cell as a formula. */
const cell = (text: string | null) => (text === null ? "" : `"${visible(text).replace(formulaStart, "'").replaceAll('"', '""')}"`);

export const csv: FileFormat = {
    extension: "csv",
    head: "partition,offset,timestamp,key,value,headers,transaction\r\n",
    entry: (row) =>
        `${[row.partition, row.offset, row.timestamp, cell(row.key), cell(row.value), cell(JSON.stringify(row.headers)), row.transaction].join()}\r\n`,
    tail: "",
};

/** The browser holds the whole file until it is saved. */
const maxFileBytes = 2 ** 30;

/** Saves all records of a query, or those that a live tail shows. A file that lacks some says so in its name. */
export function useDownload(topic: string, query: Query, shown: KafkaRecord[], decoders: Decoders) {
    const [state, setState] = useState<{ read?: number; error?: string }>({});
    const running = useRef(new AbortController());
    useEffect(() => () => running.current.abort("left"), []);

    async function start({ extension, head, entry, tail }: FileFormat) {
        const { signal } = (running.current = new AbortController());
        const parts: Blob[] = [],
            gaps = new Set<string>();
        let read = 0,
            size = 0;
        setState({ read });
        try {
            for await (const page of query.from === "live" ? [{ records: shown, gaps: [] }] : pagesOf(topic, query, signal)) {
                if (size > maxFileBytes) throw new Error(`It ends after ${bytes(maxFileBytes)}. Narrow the search, or use the command line.`);
                const rows = await decodeAll(topic, page.records, decoders);
                const part = new Blob(rows.map((row, index) => entry(row, read + index === 0)));
                parts.push(part);
                size += part.size;
                read += rows.length;
                page.gaps.forEach((gap) => gaps.add(gap));
                setState({ read });
            }
        } catch (failure) {
            gaps.add(signal.aborted ? "You have stopped it." : messageOf(failure));
        }
        if (signal.reason === "left") return;
        if (read || !gaps.size) download(`${topic}${gaps.size ? "-incomplete" : ""}.${extension}`, new Blob([head, ...parts, tail]));
        setState(gaps.size ? { error: `The download is incomplete, with ${count(read, "record")}. ${[...gaps].join(" ")}` } : {});
    }

    return { ...state, start, stop: () => running.current.abort() };
}
