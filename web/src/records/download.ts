import { useEffect, useRef, useState } from "preact/hooks";
import { fromText, toBase64 } from "../formats/bytes";
import { detect, type Decoders, type Format } from "../formats/decode";
import { messageOf } from "../page/api";
import { bytes, count, visible } from "../page/words";
import { read } from "./reading";
import { pagesOf, reread, type KafkaRecord, type Part, type Query } from "./search";

export function download(name: string, content: BlobPart) {
    const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    URL.revokeObjectURL(href);
}

export interface FileFormat {
    extension: string;
    head: string;
    entry: (record: KafkaRecord, isFirst: boolean, decoders: Decoders) => string;
    tail: string;
}

/** The node writes each record, with the same code as `barnabas consume --output json`. */
export const json: FileFormat = {
    extension: "json",
    head: "[",
    entry: (record, isFirst) => (isFirst ? "\n" : ",\n") + visible(record.export!),
    tail: "\n]\n",
};

/** Where a spreadsheet may begin a cell with a formula. One that splits at semicolons or tabs ignores our quotes, so it also splits at line breaks. */
const formulaStart = /(?<=^|[;\t\n])(?=(?:[^\S\t\n]|")*[=+\-@])/g;

/** An apostrophe keeps a spreadsheet from running a cell as a formula. */
const cell = (text: string | null) => (text === null ? "" : `"${visible(text).replace(formulaStart, "'").replaceAll('"', '""')}"`);

export const csv: FileFormat = {
    extension: "csv",
    head: "partition,offset,timestamp,key,value,headers,transaction\r\n",
    entry(record, _, decoders) {
        const headers = record.headers.map(({ key, value }) => {
            const { text } = detect(value);
            return { key, value: text, valueBase64: value === null || value === toBase64(fromText(text ?? "")) ? undefined : value };
        });
        const texts = [read(record, "key", decoders).text, read(record, "value", decoders).text, JSON.stringify(headers)];
        return `${[record.partition, record.offset, record.timestamp, ...texts.map(cell), record.transaction].join()}\r\n`;
    },
    tail: "",
};

const chosen = ({ name, encoding }: Format) => (name === "Detect" ? undefined : { name, encoding: encoding ? new TextDecoder(encoding).encoding : undefined });

/** Oldest first, so that an import leaves each key with its newest value. */
async function* oldestFirst(topic: string, query: Query, shown: KafkaRecord[], signal: AbortSignal) {
    if (query.from !== "live") return yield* pagesOf(topic, query.from === "newest" ? { ...query, from: "oldest" } : query, signal);
    for (const record of [...shown].reverse())
        yield { records: [record.whole || query.export ? await reread(topic, record, query, signal) : record], gaps: [] };
}

/** The browser holds the whole file until it is saved. */
const maxFileBytes = 2 ** 30;

/** Saves all records of a query, or those that a live tail shows. A file that lacks some says so in its name. */
export function useDownload(topic: string, query: Query, shown: KafkaRecord[], formats: Record<Part, Format>, decoders: Decoders) {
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
            const exported = extension === json.extension ? { key: chosen(formats.key), value: chosen(formats.value) } : undefined;
            for await (const page of oldestFirst(topic, { ...query, export: exported }, shown, signal)) {
                if (size > maxFileBytes) throw new Error(`It ends after ${bytes(maxFileBytes)}. Narrow the search, or use the command line.`);
                const part = new Blob(page.records.map((record, index) => entry(record, read + index === 0, decoders)));
                parts.push(part);
                size += part.size;
                read += page.records.length;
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
