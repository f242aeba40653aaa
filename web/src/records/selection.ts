// The one selection of records that the list shows, and that a download and a redrive use.
import { useLayoutEffect, useState } from "preact/hooks";
import { count, visible } from "../page/words";
import type { KafkaRecord, Query, Search } from "./search";

export interface Selection {
    query: Query;
    /** Set if the query alone does not describe the selection: the ticked rows, a live tail, or the latest values. */
    records?: KafkaRecord[];
    isTicked: boolean;
    /** What those records lack of their query. */
    gaps: string[];
}

export interface Ticks {
    records: KafkaRecord[];
    toggle: (record: KafkaRecord) => void;
    clear: () => void;
}

/** Only listed records count as ticked, so no button acts on what is out of sight. */
function useTicks(topic: string, listed: KafkaRecord[]): Ticks {
    const [names, setNames] = useState<ReadonlySet<string>>(new Set());
    const nameOf = ({ partition, offset }: KafkaRecord) => `${topic} ${partition} ${offset}`;
    return {
        records: listed.filter((record) => names.has(nameOf(record))),
        toggle: (record) => setNames((before) => before.symmetricDifference(new Set([nameOf(record)]))),
        clear: () => setNames(new Set()),
    };
}

function selectionOf(query: Query, search: Search, ticked: KafkaRecord[]): Selection {
    if (ticked.length) return { query, records: ticked, isTicked: true, gaps: [] };
    if (!search.isLive && !search.isLatest) return { query, isTicked: false, gaps: [] };
    const gaps = [search.error, ...search.gaps, search.lack, search.skipped + search.dropped > 0 && "The live tail has not kept every record."];
    return { query, records: search.records, isTicked: false, gaps: gaps.filter((gap) => typeof gap === "string") };
}

/** `withSelection` runs an action as soon as the list shows the query, which the user may have typed only just now. */
export function useSelection(topic: string, query: Query, search: Search) {
    const ticks = useTicks(topic, search.records);
    const [pending, setPending] = useState<{ action: (selection: Selection) => void; needsList: boolean; topic: string }>();
    useLayoutEffect(() => {
        if (!pending) return;
        const needsList = pending.needsList || search.isLive || search.isLatest;
        if (needsList && !search.isSettled) return;
        setPending(undefined);
        if (pending.topic === topic) pending.action(selectionOf(query, search, needsList ? ticks.records : []));
    });
    const withSelection = (action: (selection: Selection) => void) => setPending({ action, needsList: ticks.records.length > 0, topic });
    return { ticks, withSelection };
}

/** The conditions of a query in words. Its order is none of them. */
export function conditionsOf({ from, at, until, partition, filter }: Query) {
    const hasStart = at !== undefined && (from === "offset" || from === "time");
    const conditions = [
        filter !== "" && `the filter ${visible(filter)}`,
        partition !== undefined && `partition ${partition}`,
        hasStart && `its start ${from}`,
        until !== undefined && "its end time",
    ];
    return conditions.filter((condition) => condition !== false);
}

export function describe({ query, records, isTicked }: Selection) {
    if (records) return `Only the ${count(records.length, "record")} that ${isTicked ? "you have selected" : "the list shows"}.`;
    const conditions = conditionsOf(query);
    if (conditions.length) return `Only the records of the search: ${conditions.join(", ")}.`;
    return "All dead letters. To choose some, filter or select them in the list.";
}
