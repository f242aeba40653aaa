import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { call, loaded, messageOf, url } from "../page/api";
import { optionalNumber } from "../page/forms";
import { follow } from "../page/live";
import { parameter } from "../page/route";
import { incompleteness, limitOf, pauses } from "./latest";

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
    /** Among the latest values: the name by which a later page can withdraw it. */
    keyId?: string;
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
    /** In a dead-letter topic: leaves out what has been put back. */
    onlyWaiting?: boolean;
    preview: boolean;
    pastedKeySchema?: PastedSchema;
    pastedValueSchema?: PastedSchema;
    export?: Partial<Record<Part, { name: string; encoding?: string }>>;
}

/** The search that the address names. */
export const shownSearch = () => ({
    from: parameter("from") || "newest",
    at: optionalNumber(parameter("at")),
    until: optionalNumber(parameter("until")),
    filter: parameter("filter"),
    partition: optionalNumber(parameter("partition")),
    onlyWaiting: parameter("waiting") ? true : undefined,
});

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
    /** Those of the gaps that no later page can fill. */
    lost?: string[];
    /** Only in a tail. */
    topicId?: string;
    meaning?: string;
    unreadable?: { records: number; example: string };
    /** Only for the latest values: the keys that the node has met, what the values alone would hide, and the limit if it is reached. */
    seen?: string;
    notes?: string[];
    keyLimit?: number | null;
    replaced?: string[];
}

interface Found extends Omit<Page, "rest" | "ends"> {
    rest?: Range[];
    ends?: Page["ends"];
    /** The gaps that stay: deleted records, and partitions that the first page could not reach, even if they return. */
    omitted?: string[];
    skipped: number;
    /** How many records a tail has pushed off its list. */
    dropped: number;
    /** For the latest values: the characters of their JSON, and when the search began. */
    size: number;
    beganAt?: number;
    /** The topic and the query that have led to this. */
    origin?: string;
    isBusy: boolean;
    error?: string;
}

const pageSize = 50,
    tailSize = 200,
    undecidedMs = 1500;

const nothing: Found = { records: [], bytesRead: 0, gaps: [], skipped: 0, dropped: 0, size: 0, isBusy: true };

const offsetsIn = (ranges: Range[] = []) => ranges.reduce((sum, range) => sum + range.high - range.low, 0);

/** Fetches what a preview lacks. */
export async function wholeOf(topic: string, record: KafkaRecord, signal?: AbortSignal) {
    if (!record.whole) return record;
    const { records, gaps } = await reread(topic, record, {}, signal);
    if (!records.length) throw new Error(gaps.join(" ") || `Offset ${record.offset} of partition ${record.partition} has been deleted since the search.`);
    return records[0];
}

/** Reads one whole record again, in the formats of a query. */
export function reread(topic: string, { partition, offset }: KafkaRecord, like: Partial<Query>, signal?: AbortSignal) {
    const query = { ...like, from: "oldest", preview: false, onlyWaiting: undefined, partition, rest: [{ partition, low: offset, high: offset + 1 }] };
    return call<Page>("POST", url("records/search", { topic }), query, signal);
}

const isStuck = (page: Page, before?: Range[]) => page.gaps.length > 0 && offsetsIn(page.rest) === offsetsIn(before);

/** All records that match, whole and page by page. It ends early, with gaps, if the rest cannot be read. */
export async function* pagesOf(topic: string, query: Query, signal: AbortSignal) {
    for (let rest: Range[] | undefined; ;) {
        const page: Page = await call("POST", url("records/search", { topic }), { ...query, preview: false, isBulk: true, rest }, signal);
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
    omitted: found.omitted ? [...found.omitted, ...(page.lost ?? [])] : page.gaps,
    gaps: [...new Set([...(found.omitted ?? []), ...page.gaps])],
    records: [...found.records, ...page.records],
    bytesRead: found.bytesRead + page.bytesRead,
    unreadable: addUnreadable(found, page),
});

const appendLatest = (found: Found, page: Page, replaced = new Set<string | undefined>(page.replaced)): Found => ({
    ...append(found, page),
    records: [...found.records.filter(({ keyId }) => !replaced.has(keyId)), ...page.records].sort((one, other) => other.timestamp - one.timestamp),
    notes: [...new Set([...(found.notes ?? []), ...(page.notes ?? [])])],
    size: found.size + JSON.stringify(page.records).length,
});

const isAtLimit = (found: Found) => !!limitOf({ ...found, values: found.records.length });

/** A tail stays at the end of a busy topic, and counts what it passes over. */
function prepend(before: Found, page: Page): Found {
    const isNewTopic = !!before.topicId && before.topicId !== page.topicId;
    const found = isNewTopic
        ? { ...nothing, origin: before.origin, ends: {}, notes: ["The topic was deleted and created again. The list has only its new records."] }
        : before;
    const records = [...page.records, ...found.records];
    return {
        ...found,
        topicId: page.topicId,
        omitted: [...(found.omitted ?? []), ...(page.lost ?? [])].slice(-tailSize),
        gaps: [...page.gaps, ...(found.omitted ?? [])],
        meaning: page.meaning,
        unreadable: addUnreadable(found, page),
        error: undefined,
        records: records.slice(0, tailSize),
        ends: { ...found.ends, ...page.ends },
        skipped: found.skipped + (found.ends ? offsetsIn(page.rest) : 0),
        dropped: found.dropped + Math.max(records.length - tailSize, 0),
    };
}

/** Reads the undecided records of a tail again, and returns those whose transactions have ended since. */
async function decidedAmong(topic: string, query: Query, records: KafkaRecord[], signal: AbortSignal) {
    const undecided = records.filter((record) => record.transaction === "undecided");
    if (!undecided.length) return [];
    const rest = [...Map.groupBy(undecided, (record) => record.partition)].map(([partition, some]) => {
        const offsets = some.map((record) => record.offset);
        return { partition, low: Math.min(...offsets), high: Math.max(...offsets) + 1 };
    });
    const body = { filter: query.filter, from: "oldest", preview: true, isBulk: true, rest };
    // The tail itself reports a node that fails, and the next round asks again.
    const { data } = await loaded(call<Page>("POST", url("records/search", { topic }), body, signal));
    return data?.records.filter((record) => record.transaction !== "undecided") ?? [];
}

function withOutcome(record: KafkaRecord, decided: KafkaRecord[]) {
    const same = decided.find(({ partition, offset }) => partition === record.partition && offset === record.offset);
    return same && record.transaction === "undecided" ? { ...record, transaction: same.transaction } : record;
}

export type Search = ReturnType<typeof useSearch>;

/** The node reads for a few seconds a call, so this calls again until a page is full. */
export function useSearch(topic: string, query: Query) {
    const [state, setState] = useState(nothing);
    const running = useRef(new AbortController());
    const isLive = query.from === "live",
        isLatest = query.from === "latest";
    const origin = JSON.stringify([topic, query]);

    async function run(start: Found) {
        running.current.abort();
        const { signal } = (running.current = new AbortController());
        const began = Date.now();
        let found: Found = { ...start, origin, error: undefined, isBusy: true, beganAt: start.rest ? start.beganAt : began };
        setState(found);
        async function followTransactions() {
            while (!signal.aborted) {
                await new Promise((resume) => setTimeout(resume, undecidedMs));
                const decided = await decidedAmong(topic, query, found.records, signal);
                if (decided.length && !signal.aborted) setState((found = { ...found, records: found.records.map((record) => withOutcome(record, decided)) }));
            }
        }

        if (isLive) {
            followTransactions();
            return follow<Page>(
                url("records/tail", { topic }),
                signal,
                ({ data, error }) => setState((found = data ? prepend(found, data) : { ...found, error })),
                () => ({ ...query, from: undefined, at: undefined, after: found.ends, topicId: found.topicId }),
            );
        }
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
    }, [origin]);
    const left = offsetsIn(state.rest);
    const progress = { ...state, values: state.records.length, left, hasFailed: !!state.error || state.gaps.length > 0, isUnstarted: !state.rest };
    const lack = isLatest ? incompleteness(progress, topic) : undefined;
    // A tail is always busy, so its first page counts.
    const isSettled = state.origin === origin && (!state.isBusy || (isLive && !!(state.ends ?? state.error)));
    return { ...state, left, lack, isSettled, isLive, isLatest, isAtLimit: isLatest && isAtLimit(state), stop, restart, resume: () => run(state) };
}
