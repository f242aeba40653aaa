import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { call, messageOf, url } from "../page/api";
import { follow } from "../page/live";
import { limitOf, pauses } from "./latest";

export type Part = "key" | "value";

export type SchemaType = "Avro" | "Protobuf" | "Json";

/** The registered schema that a key or a value names, and what the node has made of it. */
export interface SchemaReading {
    id: number | null;
    guid: string | null;
    type: SchemaType | null;
    subject: string | null;
    version: number | null;
    message: string | null;
    json: string | null;
    fault: string | null;
}

/** Keys and values are in Base64. */
export interface KafkaRecord {
    partition: number;
    offset: number;
    timestamp: number;
    key: string | null;
    value: string | null;
    headers: { key: string; value: string | null }[];
    transaction: string | null;
    keySchema?: SchemaReading;
    valueSchema?: SchemaReading;
    /** What the query's pasted schema has made of the key. */
    keyAsPasted?: SchemaReading;
    valueAsPasted?: SchemaReading;
    /** Its JSON in a download, if the query asks for that. */
    export?: string;
    /** The sizes of the whole record, if this is a preview that lacks some of it. */
    whole?: Record<Part | "headers", number>;
}

export interface PastedSchema {
    type: string;
    text: string;
    message?: string;
}

export interface Query {
    from: string;
    at?: number;
    until?: number;
    partition?: number;
    filter: string;
    preview: boolean;
    pastedKeySchema?: PastedSchema;
    pastedValueSchema?: PastedSchema;
    export?: Partial<Record<Part, { name: string; encoding?: string }>>;
}

interface Range {
    low: number;
    high: number;
}

interface Page {
    records: KafkaRecord[];
    rest: Range[];
    ends: Record<number, number>;
    bytesRead: number;
    gaps: string[];
    meaning?: string;
    unreadable?: { records: number; example: string };
    /** Only for the latest values: the keys that the node has met, what the values alone would hide, and the limit if it is reached. */
    seen?: string;
    notes?: string[];
    keyLimit?: number | null;
}

interface Found extends Omit<Page, "rest" | "ends"> {
    rest?: Range[];
    ends?: Page["ends"];
    /** The gaps of the first page. A partition that it could not reach is no part of the search, even if it returns. */
    omitted?: string[];
    skipped: number;
    /** For the latest values: the characters of their JSON, and when the search began. */
    size: number;
    beganAt?: number;
    isBusy: boolean;
    error?: string;
}

const pageSize = 50,
    tailSize = 200;

const nothing: Found = { records: [], bytesRead: 0, gaps: [], skipped: 0, size: 0, isBusy: true };

export const offsetsIn = (ranges: Range[] = []) => ranges.reduce((sum, range) => sum + range.high - range.low, 0);

/** Fetches what a preview lacks. */
export const wholeOf = async (topic: string, record: KafkaRecord, signal?: AbortSignal) => (record.whole ? reread(topic, record, {}, signal) : record);

/** Reads one whole record again, in the formats of a query. */
export async function reread(topic: string, { partition, offset }: KafkaRecord, like: Partial<Query>, signal?: AbortSignal) {
    const query = { ...like, from: "oldest", preview: false, partition, rest: [{ partition, low: offset, high: offset + 1 }] };
    const { records, gaps } = await call<Page>("POST", url("records/search", { topic }), query, signal);
    if (!records.length) throw new Error(gaps.join(" ") || `Offset ${offset} of partition ${partition} has been deleted since the search.`);
    return records[0];
}

const isStuck = (page: Page, before?: Range[]) => page.gaps.length > 0 && offsetsIn(page.rest) === offsetsIn(before);

/** All records that match now, whole and page by page. It ends early, with gaps, if the rest cannot be read. */
export async function* pagesOf(topic: string, query: Query, signal: AbortSignal) {
    for (let rest: Range[] | undefined; ;) {
        const page: Page = await call("POST", url("records/search", { topic }), { ...query, preview: false, rest }, signal);
        yield page;
        if (!offsetsIn(page.rest) || isStuck(page, rest)) return;
        rest = page.rest;
    }
}

const addUnreadable = ({ unreadable: before }: Found, { unreadable: more }: Page) =>
    before && more ? { ...before, records: before.records + more.records } : (before ?? more);

const append = (found: Found, page: Page): Found => ({
    ...found,
    ...page,
    omitted: found.omitted ?? page.gaps,
    gaps: [...new Set([...(found.omitted ?? []), ...page.gaps])],
    records: [...found.records, ...page.records],
    bytesRead: found.bytesRead + page.bytesRead,
    unreadable: addUnreadable(found, page),
});

const appendLatest = (found: Found, page: Page): Found => ({
    ...append(found, page),
    records: [...found.records, ...page.records].sort((one, other) => other.timestamp - one.timestamp),
    notes: [...new Set([...(found.notes ?? []), ...(page.notes ?? [])])],
    size: found.size + JSON.stringify(page.records).length,
});

const isAtLimit = (found: Found) => !!limitOf({ ...found, values: found.records.length });

/** A tail stays at the end of a busy topic, and counts what it passes over. */
const prepend = (found: Found, page: Page): Found => ({
    ...found,
    gaps: page.gaps,
    meaning: page.meaning,
    unreadable: addUnreadable(found, page),
    error: undefined,
    records: [...page.records, ...found.records].slice(0, tailSize),
    ends: { ...found.ends, ...page.ends },
    skipped: found.skipped + (found.ends ? offsetsIn(page.rest) : 0),
});

/** The node reads for a few seconds a call, so this calls again until a page is full. */
export function useSearch(topic: string, query: Query) {
    const [state, setState] = useState(nothing);
    const running = useRef(new AbortController());
    const isLive = query.from === "live",
        isLatest = query.from === "latest";

    async function run(start: Found) {
        running.current.abort();
        const { signal } = (running.current = new AbortController());
        const began = Date.now();
        let found: Found = { ...start, error: undefined, isBusy: true, beganAt: start.rest ? start.beganAt : began };
        setState(found);
        if (isLive)
            return follow<Page>(
                url("records/tail", { topic }),
                signal,
                ({ data, error }) => setState((found = data ? prepend(found, data) : { ...found, error })),
                () => ({ ...query, from: undefined, at: undefined, after: found.ends }),
            );
        while (found.isBusy) {
            try {
                const body = { ...query, rest: found.rest, ...(isLatest && { from: undefined, seen: found.seen }) };
                const page = await call<Page>("POST", url(isLatest ? "records/latest" : "records/search", { topic }), body, signal);
                const before = found.rest;
                found = (isLatest ? appendLatest : append)(found, page);
                const added = found.records.length - start.records.length;
                const wantsMore = isLatest
                    ? !pauses({ values: added, size: found.size - start.size }, Date.now() - began) && !isAtLimit(found)
                    : added < pageSize;
                found.isBusy = !isStuck(page, before) && offsetsIn(found.rest) > 0 && wantsMore;
            } catch (failure) {
                found = { ...found, error: messageOf(failure), isBusy: false };
            }
            if (signal.aborted) return;
            setState(found);
        }
    }

    function stop() {
        running.current.abort();
        setState((found) => ({ ...found, isBusy: false }));
    }

    const restart = () => run(nothing);
    useLayoutEffect(() => {
        restart();
        return () => running.current.abort();
    }, [topic, JSON.stringify(query)]);
    return { ...state, isLive, isLatest, isAtLimit: isLatest && isAtLimit(state), stop, restart, resume: () => run(state) };
}
