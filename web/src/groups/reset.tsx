import { useRef, useState } from "preact/hooks";
import { call, change, loaded, url, type Figure, type Loaded } from "../page/api";
import { Dialog, Field, optionalNumber, type Values } from "../page/forms";
import { Notice } from "../page/layout";
import { amount, Table, text } from "../page/table";
import { count, number } from "../page/words";

interface Step {
    partition: number;
    from: Figure;
    to: number;
    change: Figure;
}

const targets = { earliest: "The beginning", latest: "The end", time: "A time", offset: "An offset", shift: "A relative offset" };

const effect = ({ change }: Step) =>
    change === null ? "Starts here" : change < 0 ? `Reads ${number(-change)} again` : change > 0 ? `Skips ${number(change)}` : "No change";

function summary(steps: Step[]) {
    const [again, skipped] = [-1, 1].map((sign) => steps.reduce((sum, step) => sum + Math.max(sign * (step.change ?? 0), 0), 0));
    const uncounted = steps.filter((step) => step.change === null).length;
    const caveat = uncounted ? ` That does not count ${count(uncounted, "partition")} where it has no offset yet.` : "";
    return `The group will read ${count(again, "record")} again and skip ${skipped ? number(skipped) : "none"}.${caveat}`;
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
        const wish = { topic, to, partition: optionalNumber(partition), value: to === "time" ? +new Date(input) : optionalNumber(input) };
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
            {({ to }: Values) => (
                <>
                    <Notice tone="warn">{isActive && "Stop the group's consumers first. Offsets can be reset only while it has no members."}</Notice>
                    {kind === "queue" && <p>Every record from the new start offset on is delivered again, even if it was settled.</p>}
                    <div class="fields">
                        <Field label="Topic" name="topic" options={Object.fromEntries(topics.map((topic) => [topic, topic]))} />
                        <Field label="Partition" name="partition" type="number" min={0} placeholder="All" />
                        <Field label="Move to" name="to" options={targets} />
                    </div>
                    {to === "time" && <Field label="Local time" name="time" type="datetime-local" step="1" />}
                    {to === "offset" && <Field label="Offset" name="offset" type="number" min={0} />}
                    {to === "shift" && <Field label="Shift by" name="shift" type="number" hint="A negative number goes back." />}
                    <Notice tone="bad">{error}</Notice>
                    {steps && (
                        <Table<Step>
                            label="Preview"
                            rows={steps}
                            columns={[
                                text("Partition", (step) => `${step.partition}`),
                                text("Now", (step) => (step.from === null ? "–" : number(step.from)), "number minor"),
                                amount("Afterwards", (step) => step.to),
                                text("Effect", effect),
                            ]}
                        />
                    )}
                    <Notice tone="good">{steps && summary(steps)}</Notice>
                </>
            )}
        </Dialog>
    );
}
