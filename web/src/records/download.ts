import { useLayoutEffect, useState } from "preact/hooks";
import { fromText, toBase64 } from "../formats/bytes";
import { csvCell } from "../formats/csv";
import { detect, type Decoders, type Format } from "../formats/decode";
import { messageOf } from "../page/api";
import { bytes, count, visible } from "../page/words";
import { read } from "./reading";
import { pagesOf, reread, type KafkaRecord, type Part } from "./search";
import type { Selection } from "./selection";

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

export const csv: FileFormat = {
    extension: "csv",
    // Without the byte order mark, Excel does not read the file as UTF-8.
    head: "\ufeffpartition,offset,timestamp,key,value,headers,transaction\r\n",
    entry(record, _, decoders) {
        const headers = record.headers.map(({ key, value }) => {
            const { text } = detect(value);
            return { key, value: text, valueBase64: value === null || value === toBase64(fromText(text ?? "")) ? undefined : value };
        });
        const texts = [read(record, "key", decoders).text, read(record, "value", decoders).text, JSON.stringify(headers)];
        return `${[record.partition, record.offset, record.timestamp, ...texts.map(csvCell), record.transaction].join()}\r\n`;
    },
    tail: "",
};

const chosen = ({ name, encoding }: Format) => (name === "Detect" ? undefined : { name, encoding: encoding ? new TextDecoder(encoding).encoding : undefined });

/** Oldest first, so that an import leaves each key with its newest value. */
async function* oldestFirst(topic: string, { query, records, gaps }: Selection, signal: AbortSignal) {
    if (!records) return yield* pagesOf(topic, query.from === "newest" ? { ...query, from: "oldest" } : query, signal);
    yield { records: [], gaps };
    const isNewestFirst = ["newest", "live", "latest"].includes(query.from);
    for (const record of isNewestFirst ? records.toReversed() : records) {
        const page = await reread(topic, record, query, signal);
        const isGone = !page.records.length && !page.gaps.length;
        yield isGone ? { ...page, gaps: [`Offset ${record.offset} of partition ${record.partition} has been deleted since the search.`] } : page;
    }
}

/** The browser holds the whole file until it is saved. */
const maxFileBytes = 2 ** 30;

interface State {
    /** Set while the download runs. */
    read?: number;
    stop?: () => void;
    error?: string;
}

/** By topic. A download goes on when the user leaves its page. */
const states = new Map<string, State>();

function report(topic: string, state: State) {
    states.set(topic, state);
    dispatchEvent(new Event("download"));
}

/** Saves the selected records. A file that lacks some says so in its name. */
export async function saveRecords(topic: string, selection: Selection, file: FileFormat, formats: Record<Part, Format>, decoders: Decoders) {
    const running = new AbortController();
    const stop = () => running.abort();
    const parts: Blob[] = [],
        gaps = new Set<string>();
    let read = 0,
        size = 0,
        unreadable = 0;
    addEventListener("beforeunload", (event) => event.preventDefault(), running);
    report(topic, { read, stop });
    try {
        const exported = file === json ? { key: chosen(formats.key), value: chosen(formats.value) } : undefined;
        for await (const page of oldestFirst(topic, { ...selection, query: { ...selection.query, export: exported } }, running.signal)) {
            if (size > maxFileBytes) throw new Error(`It ends after ${bytes(maxFileBytes)}. Narrow the search, or use the command line.`);
            const part = new Blob(page.records.map((record, index) => file.entry(record, read + index === 0, decoders)));
            parts.push(part);
            size += part.size;
            read += page.records.length;
            unreadable += ("unreadable" in page && page.unreadable?.records) || 0;
            page.gaps.forEach((gap) => gaps.add(gap));
            report(topic, { read, stop });
        }
    } catch (failure) {
        gaps.add(running.signal.aborted ? "You have stopped it." : messageOf(failure));
    }
    stop();
    if (unreadable) gaps.add(`The filter has left out ${count(unreadable, "record")} whose fields it cannot read.`);
    if (read || !gaps.size) download(`${topic}${gaps.size ? "-incomplete" : ""}.${file.extension}`, new Blob([file.head, ...parts, file.tail]));
    report(topic, gaps.size ? { error: `The download is incomplete, with ${count(read, "record")}. ${[...gaps].slice(0, 6).join(" ")}` } : {});
}

/** The state of a topic's download. An error is forgotten once the user has left the page that showed it. */
export function useDownload(topic: string): State {
    const [, setTimesChanged] = useState(0);
    useLayoutEffect(() => {
        const left = new AbortController();
        addEventListener("download", () => setTimesChanged((times) => times + 1), left);
        return () => {
            left.abort();
            if (states.get(topic)?.error) states.delete(topic);
        };
    }, [topic]);
    return states.get(topic) ?? {};
}
