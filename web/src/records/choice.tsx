// Which dead letters still wait, and which of them the user has chosen to put back.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { url } from "../page/api";
import { Opens } from "../page/forms";
import { Badge, Notice } from "../page/layout";
import { useAnswer } from "../page/live";
import { session } from "../page/session";
import type { Column } from "../page/table";
import { count, visible } from "../page/words";
import { lacksCopy, Redrive } from "./deadletters";
import { shownSearch, type KafkaRecord } from "./search";

export interface Place {
    partition: number;
    offset: number;
}

interface Progress {
    partition: number;
    start: number;
    ranges: [from: number, to: number][];
    unknownBefore: number;
}

function stateOf(record: KafkaRecord, all?: Progress[]) {
    const { partition, offset, timestamp } = record;
    const progress = all?.find((one) => one.partition === partition);
    if (lacksCopy(record)) return "No copy";
    if (record.transaction) return "Not committed";
    if (!progress) return "Unknown";
    if (offset < progress.start || progress.ranges.some(([from, to]) => from <= offset && offset < to)) return "Put back";
    return timestamp < progress.unknownBefore ? "Unknown" : "Waiting";
}

const nameOf = ({ partition, offset }: Place) => `offset ${offset} of partition ${partition}`;

interface SelectionProps {
    topic: string;
    records: KafkaRecord[];
    /** Draws the list with a further column. */
    children: (state: Column<{ record: KafkaRecord }>) => ComponentChildren;
}

/** Only listed records count as selected, so a new search never puts back what is out of sight. */
export function DeadLetterSelection({ topic, records, children }: SelectionProps) {
    const { data, error } = useAnswer<Progress[]>(url("redrive", { topic }));
    const [marked, setMarked] = useState<string[]>([]);
    const selected = records.filter((record) => marked.includes(nameOf(record))).map(({ partition, offset }) => ({ partition, offset }));
    const toggle = (name: string) => setMarked((names) => (names.includes(name) ? names.filter((other) => other !== name) : [...names, name]));

    function cell({ record }: { record: KafkaRecord }) {
        const state = stateOf(record, data),
            name = nameOf(record);
        const isChoosable = !session().isReadOnly && !lacksCopy(record) && !record.transaction;
        return (
            <label class="choice">
                {isChoosable && <input type="checkbox" aria-label={`Select ${name}`} checked={marked.includes(name)} onChange={() => toggle(name)} />}
                <Badge tone={state === "Waiting" ? "warn" : state === "Put back" ? "good" : undefined}>
                    {state === "Unknown" && !data && !error ? "…" : state}
                </Badge>
            </label>
        );
    }

    return (
        <>
            <Notice tone="warn">{error && `It is unknown which dead letters still wait. ${visible(error)}`}</Notice>
            {children({ title: "State", cell })}
            {selected.length > 0 && (
                <div class="row end selection">
                    <button onClick={() => setMarked([])}>Clear the selection</button>
                    <Opens style="primary" dialog={<Redrive topic={topic} selected={selected} />}>
                        Redrive {count(selected.length, "record")}
                    </Opens>
                </div>
            )}
        </>
    );
}

/** The selection, or else the conditions of the list, with a sentence and a checkbox for the dialog. */
export function useChoice(selected?: Place[]) {
    const [again, setAgain] = useState(false);
    const [{ from, at, until, partition, filter }] = useState(shownSearch);
    const hasStart = at !== undefined && (from === "offset" || from === "time");
    const conditions = [
        filter && `the filter ${visible(filter)}`,
        partition !== undefined && `partition ${partition}`,
        hasStart && `its start ${from}`,
        until !== undefined && "its end time",
    ].filter(Boolean);
    const search = selected || !conditions.length ? undefined : { filter, partition, until, ...(hasStart && { from, at }) };
    const scope = selected
        ? `Only the ${count(selected.length, "record")} that you have selected.`
        : search
          ? `Only the records of the search: ${conditions.join(", ")}.`
          : "All dead letters. To choose some, filter or select them in the list.";
    const fields = (
        <>
            <p class="muted">{scope}</p>
            <label class="row">
                <input type="checkbox" checked={again} onChange={() => setAgain(!again)} />
                Repeat those that were put back before
            </label>
        </>
    );
    return { choice: { records: selected, search, again }, fields };
}

/** The fields of Send again for a dead letter. */
export const ResendFields = ({ counts }: { counts: boolean }) => (
    <div class="fields">
        <label class="row">
            <input type="checkbox" name="counts" defaultChecked />
            Count the dead letter as put back
        </label>
        {counts && (
            <label class="row">
                <input type="checkbox" name="again" />
                Send it once more
            </label>
        )}
    </div>
);
