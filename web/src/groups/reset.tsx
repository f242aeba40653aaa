import { Report } from "../page/actions";
import type { Figure } from "../page/api";
import { Confirm } from "../page/confirm";
import { Field, optionalNumber, type Values } from "../page/forms";
import { Notice } from "../page/layout";
import { amount, Table, text } from "../page/table";
import { timeIn, zone } from "../page/time";
import { number, visible } from "../page/words";

interface Step {
    topic: string;
    partition: number;
    from: Figure;
    to: number;
    change: Figure;
    deletedUnread: number;
    repeated: number;
    skipped: number;
}

const targets = { earliest: "The beginning", latest: "The end", time: "A time", offset: "An offset", shift: "A relative offset" };

/** No topic can have this name. */
const allTopics = "*";

function effect({ change, from, to, deletedUnread, repeated, skipped }: Step) {
    if (change === null) return "Starts here";
    if (repeated || skipped) return [skipped && `Skips ${number(skipped)}`, repeated && `Reads ${number(repeated)} again`].filter(Boolean).join(". ");
    if (deletedUnread) return `Passes ${number(deletedUnread)} deleted`;
    return from === to || change ? "No change" : "Returns to the end";
}

const losesRecords = (step: Step) => step.change === null || step.skipped > 0 || step.deletedUnread > 0;

const table = (steps: Step[]) => (
    <Table<Step>
        label="Preview"
        rows={steps.toSorted((a, b) => +losesRecords(b) - +losesRecords(a))}
        columns={[
            text("Partition", (step) => (steps.at(-1)!.topic === steps[0].topic ? `${step.partition}` : `${step.topic}-${step.partition}`), "wrapped"),
            text("Now", (step) => (step.from === null ? "–" : number(step.from)), "number minor"),
            amount("Afterwards", (step) => step.to),
            text("Effect", effect),
        ]}
    />
);

interface Props {
    group: string;
    topics: string[];
    isActive: boolean;
    kind?: "group" | "queue";
}

export function Reset({ group, topics, isActive, kind = "group" }: Props) {
    function request({ topic, partition, to, ...inputs }: Values) {
        const input = inputs[to];
        if (!input && to !== "earliest" && to !== "latest") return;
        const value = to === "time" ? timeIn(input) : optionalNumber(input);
        return { query: { group }, body: { topics: topic === allTopics ? topics : [topic], to, partition: optionalNumber(partition), value } };
    }

    return (
        <Confirm
            title={`Reset the offsets of ${group}`}
            action="Reset"
            route={`PUT ${kind}/offsets`}
            request={request}
            details={table}
            sendsDetails
            done={() => new Report(visible(`The offsets of ${group} were reset.`))}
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
                </>
            )}
        </Confirm>
    );
}
