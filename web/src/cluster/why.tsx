import { url, type Loaded } from "../page/api";
import { Field, submitting, valuesOf } from "../page/forms";
import { Await, Badge, Heading } from "../page/layout";
import { useAnswer, useResource } from "../page/live";
import { parameter, setParameters } from "../page/route";
import { Table, text } from "../page/table";
import { Offset, time } from "../page/time";
import { visible } from "../page/words";

interface Entry {
    time: number;
    node: number;
    topic: string | null;
    partition: number;
    text: string;
    count: number;
}

const sources: Partial<Record<number, string>> = { [-1]: "Controller", [-2]: "Client" };

interface History {
    events: Entry[];
}

export const Events = ({ kind, name, partition }: { kind: string; name: string; partition?: string }) => (
    <EventTable kind={kind} name={name} resource={useResource<History>(url("why", { kind, name, partition: partition || "-1" }))} />
);

export function RecentChanges() {
    const { data, error } = useAnswer<History & { gaps: string[] }>(url("why", { kind: "changes" }));
    return (
        <>
            <div class="row">
                <h2>Recent changes</h2>
                <a href="#/why">All changes</a>
            </div>
            {data && <EventTable kind="changes" name="" resource={{ data: { events: data.events.slice(0, 5) } }} />}
            {(error || !!data?.gaps.length) && <small>{error ?? data?.gaps.join(" ")}</small>}
        </>
    );
}

function EventTable({ kind, name, resource }: { kind: string; name: string; resource: Loaded<History> }) {
    return (
        <Await resource={resource}>
            {({ events }) => (
                <Table<Entry>
                    label="Events"
                    rows={events}
                    empty={kind === "changes" ? "The nodes remember no changes." : `The nodes remember no events of this ${kind}.`}
                    columns={[
                        {
                            title: "Time",
                            cell: (entry) => (
                                <time>
                                    <span class="minor">{time(entry.time).slice(0, 11)}</span>
                                    {time(entry.time).slice(11, 19)}
                                    <span class="minor">
                                        <Offset at={entry.time} />
                                    </span>
                                </time>
                            ),
                        },
                        text("Where", (entry) => sources[entry.node] ?? `Broker ${entry.node}`, "minor"),
                        ...(!["group", "balancer", "disks", "changes"].includes(kind) || events.some((entry) => entry.partition >= 0)
                            ? [text<Entry>("Partition", (entry) => (entry.partition < 0 ? "–" : `${entry.topic ?? name}-${entry.partition}`), "short")]
                            : []),
                        {
                            title: "What happened",
                            style: "prose",
                            cell: (entry) => (
                                <>
                                    {visible(entry.text)} {entry.count > 1 && <Badge>{entry.count} times</Badge>}
                                </>
                            ),
                        },
                    ]}
                />
            )}
        </Await>
    );
}

export function Why() {
    const kind = parameter("kind") || "topic",
        name = parameter("name");
    return (
        <>
            <Heading title="Why" />
            <form class="fields" onSubmit={submitting(setParameters)} onChange={(event) => setParameters(valuesOf(event.currentTarget))}>
                <Field
                    label="Kind"
                    name="kind"
                    options={{ topic: "Topic", group: "Group", producer: "Producer id", transaction: "Transactional id", disks: "Disks" }}
                    initial={kind}
                />
                {kind !== "disks" && <Field label="Name" name="name" type="search" initial={name} required />}
                {kind === "topic" && <Field label="Partition" name="partition" type="number" min={0} placeholder="All" initial={parameter("partition")} />}
                <button class="primary">Show events</button>
            </form>
            {name || kind === "disks" ? (
                <Events kind={kind} name={name} partition={kind === "topic" ? parameter("partition") : ""} />
            ) : (
                <>
                    <p class="muted">Why did a leader change, a group rebalance or a producer fail? Name one to see its last events on all nodes.</p>
                    <h2>Recent changes</h2>
                    <Events kind="changes" name="" />
                </>
            )}
        </>
    );
}
