// Which dead letters still wait, and the controls with which the user chooses among them.
import type { ComponentChildren } from "preact";
import { url, type Figure } from "../page/api";
import { Badge, Notice } from "../page/layout";
import { useAnswer } from "../page/live";
import { setParameters } from "../page/route";
import { session } from "../page/session";
import type { Column } from "../page/table";
import { count, number, total, visible } from "../page/words";
import { lacksCopy } from "./deadletters";
import { shownSearch, type KafkaRecord } from "./search";
import type { Ticks } from "./selection";

interface Progress {
    partition: number;
    waiting: Figure;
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

interface Props {
    topic: string;
    records: KafkaRecord[];
    ticks: Ticks;
    onRedrive: () => void;
    /** Draws the list with a further column. */
    children: (state: Column<{ record: KafkaRecord }>) => ComponentChildren;
}

export function DeadLetters({ topic, records, ticks, onRedrive, children }: Props) {
    const { data, error } = useAnswer<Progress[]>(url("redrive", { topic }), records.length);
    const waiting = data ? total(data.map((partition) => partition.waiting)) : null;
    const { onlyWaiting } = shownSearch();
    const ticked = new Set(ticks.records);

    function cell({ record }: { record: KafkaRecord }) {
        const state = stateOf(record, data);
        const isChoosable = !session().isReadOnly && !lacksCopy(record) && !record.transaction;
        const label = `Select offset ${record.offset} of partition ${record.partition}`;
        return (
            <label class="choice">
                {isChoosable && <input type="checkbox" aria-label={label} checked={ticked.has(record)} onChange={() => ticks.toggle(record)} />}
                <Badge tone={state === "Waiting" ? "warn" : state === "Put back" ? "good" : undefined}>
                    {state === "Unknown" && !data && !error ? "…" : state}
                </Badge>
            </label>
        );
    }

    return (
        <div class="stack">
            <Notice tone="warn">{error && `It is unknown which dead letters still wait. ${visible(error)}`}</Notice>
            <div class="row selection">
                <label class={ticked.size ? "row minor" : "row"}>
                    <input type="checkbox" checked={!!onlyWaiting} onChange={() => setParameters({ waiting: onlyWaiting ? "" : "only", record: "" })} />
                    Only those that wait{waiting !== null && ` (${number(waiting)})`}
                </label>
                <div class="row">
                    {ticked.size > 0 && <button onClick={ticks.clear}>Clear the selection</button>}
                    {!session().isReadOnly && (
                        <button class={ticked.size ? "primary" : undefined} aria-haspopup="dialog" onClick={onRedrive}>
                            Redrive{ticked.size > 0 && ` ${count(ticked.size, "record")}`}
                        </button>
                    )}
                </div>
            </div>
            {children({ title: "State", cell })}
        </div>
    );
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
