import { useRef, useState } from "preact/hooks";
import { call, change, loaded, url, type Figure, type Loaded } from "../page/api";
import { Dialog, Field, optionalNumber, type Values } from "../page/forms";
import { Notice } from "../page/layout";
import { amount, Table, text } from "../page/table";
import { timeIn, zone } from "../page/time";
import { count, number } from "../page/words";

interface Step {
    topic: string;
    partition: number;
    from: Figure;
    to: number;
    change: Figure;
    deletedUnread: number;
}

const targets = { earliest: "The beginning", latest: "The end", time: "A time", offset: "An offset", shift: "A relative offset" };

/** No topic can have this name. */
const allTopics = "*";

function effect({ change, from, to, deletedUnread }: Step) {
    if (change === null) return "Starts here";
    if (change) return change < 0 ? `Reads ${number(-change)} again` : `Skips ${number(change)}`;
    if (deletedUnread) return `Passes ${number(deletedUnread)} deleted`;
    return from === to ? "No change" : "Returns to the end";
}

const losesRecords = (step: Step) => step.change === null || step.change > 0 || step.deletedUnread > 0;

function summary(steps: Step[]) {
    const [again, skipped] = [-1, 1].map((sign) => steps.reduce((sum, step) => sum + Math.max(sign * (step.change ?? 0), 0), 0));
    const uncounted = steps.filter((step) => step.change === null).length;
    const caveat = uncounted ? ` That does not count ${count(uncounted, "partition")} where it has no offset yet.` : "";
    const deleted = steps.reduce((sum, step) => sum + step.deletedUnread, 0);
    const loss = deleted ? ` It has lost ${count(deleted, "record")} to deletion.` : "";
    return `The group will read ${count(again, "record")} again and skip ${skipped ? number(skipped) : "none"}.${caveat}${loss}`;
}

interface Props {
    group: string;
    topics: string[];
    isActive: boolean;
    kind?: "group" | "queue";
}

export function Reset({ group, topics, isActive, kind = "group" }: Props) {
    const [{ data: steps, error }, setPreview] = useState<Loaded<Step[]>>({});
    const latest = useRef(0);

    async function preview({ topic, partition, to, ...inputs }: Values) {
        const turn = ++latest.current,
            input = inputs[to];
        setPreview({});
        if (!input && to !== "earliest" && to !== "latest") return;
        const wish = {
            topics: topic === allTopics ? topics : [topic],
            to,
            partition: optionalNumber(partition),
            value: to === "time" ? timeIn(input) : optionalNumber(input),
        };
        const result = await loaded(call<Step[]>("POST", url(`${kind}/preview`, { group }), wish));
        if (turn === latest.current) setPreview(result);
    }

    return (
        <Dialog
            title={`Reset the offsets of ${group}`}
            action="Reset"
            onValues={preview}
            isReady={() => !!steps}
            submit={() => change("PUT", url(`${kind}/offsets`, { group }), steps)}
        >
            {({ to, topic }: Values) => (
                <>
                    <Notice tone="warn">{isActive && "Stop the group's consumers first. Offsets can be reset only while it has no members."}</Notice>
                    {kind === "queue" && <p>Every record from the new start offset on is delivered again, even if it was settled.</p>}
                    <div class="fields">
                        <Field
                            label="Topic"
                            name="topic"
                            options={{ ...Object.fromEntries(topics.map((topic) => [topic, topic])), ...(topics.length > 1 && { [allTopics]: "All topics" }) }}
                        />
                        {topic !== allTopics && <Field label="Partition" name="partition" type="number" min={0} placeholder="All" />}
                        <Field label="Move to" name="to" options={targets} />
                    </div>
                    {to === "time" && <Field label={zone()} name="time" type="datetime-local" step="1" />}
                    {to === "offset" && <Field label="Offset" name="offset" type="number" min={0} />}
                    {to === "shift" && <Field label="Shift by" name="shift" type="number" hint="A negative number goes back." />}
                    <Notice tone="bad">{error}</Notice>
                    <Notice tone={steps?.some(losesRecords) ? "warn" : "good"}>{steps && summary(steps)}</Notice>
                    {steps && (
                        <Table<Step>
                            label="Preview"
                            rows={steps.toSorted((a, b) => +losesRecords(b) - +losesRecords(a))}
                            columns={[
                                text("Partition", (step) => (topic === allTopics ? `${step.topic}-${step.partition}` : `${step.partition}`), "wrapped"),
                                text("Now", (step) => (step.from === null ? "–" : number(step.from)), "number minor"),
                                amount("Afterwards", (step) => step.to),
                                text("Effect", effect),
                            ]}
                        />
                    )}
                </>
            )}
        </Dialog>
    );
}
