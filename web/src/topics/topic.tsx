import { useState } from "preact/hooks";
import { Reassign } from "../cluster/moves";
import { Events } from "../cluster/why";
import { GroupTable, type GroupSummary } from "../groups/groups";
import { Report } from "../page/actions";
import { change, url, type Figure } from "../page/api";
import { Dialog, Field, Opens, type Values } from "../page/forms";
import { Await, Badge, Facts, figure, Heading, Lines, Notice, Tabs } from "../page/layout";
import { useResource } from "../page/live";
import { parameter } from "../page/route";
import { session } from "../page/session";
import { actions, amount, minor, Table, text } from "../page/table";
import { bytes, count } from "../page/words";
import { Produce } from "../records/produce";
import { Records } from "../records/records";
import { TopicSubjects } from "../subjects/subjects";
import { Configuration } from "./configuration";
import { CopyNotice, RestoreNotice, RetentionNotice, type Copy, type Reminder } from "./copy";
import { Delete, Empty } from "./removal";
import { rate, records, sizeOf, type TopicSummary } from "./topics";

interface Partition {
    index: number;
    leader: number;
    replicas: number[];
    outOfSync: number[];
    adding: number[];
    start: Figure;
    end: Figure;
    bytes: Figure;
    remoteBytes: Figure;
}

interface Tiers {
    partition: number;
    localStart: Figure;
    uploadLag: Figure;
}

interface Description {
    summary: TopicSummary;
    /** Null if the user may not see the topic's configuration. */
    cleanupPolicy: string[] | null;
    /** Continues the name of the topic, as in "keeps 7 days". */
    retention: string | null;
    copy: Copy | null;
    isHeldByRestore: boolean;
    isProtected: boolean;
    retentionReminder: Reminder | null;
    /** These are true if the user's rights are unknown. */
    mayProduce: boolean;
    mayGrow: boolean;
    mayConfigure: boolean;
    mayReassign: boolean;
    mayEmpty: boolean;
    mayDelete: boolean;
    partitions: Partition[];
    /** Null unless the topic is tiered. */
    tiers: Tiers[] | null;
    groups: GroupSummary[];
    transactions: { partition: number; ageMs: Figure; reason: string }[];
}

/** A topic with transactional producers nearly always has a younger transaction. */
const notableTransactionMs = 5000;

export function Topic() {
    const topic = parameter("topic");
    // As a key, this makes the list of records start over.
    const [timesEmptied, setTimesEmptied] = useState(0);
    const resource = useResource<Description>(url("topic", { topic }));
    const changeable = resource.data?.summary.isInternal ? undefined : resource.data;
    return (
        <>
            <Heading title={topic} note={resource.data?.retention}>
                {resource.data?.isProtected && <Badge tone="good">Protected</Badge>}
                {changeable?.mayDelete && (
                    <Opens style="quiet" dialog={<Delete topic={topic} />}>
                        Delete topic
                    </Opens>
                )}
                {changeable?.mayEmpty && (
                    <Opens style="quiet" dialog={<Empty onEmptied={() => setTimesEmptied((times) => times + 1)} topic={topic} />}>
                        Empty topic
                    </Opens>
                )}
                {changeable?.mayProduce && !changeable.copy && (
                    <Opens style="primary" dialog={<Produce topic={topic} />}>
                        Produce a record
                    </Opens>
                )}
            </Heading>
            <Await resource={resource}>
                {({
                    summary,
                    cleanupPolicy,
                    copy,
                    isHeldByRestore,
                    retentionReminder,
                    partitions,
                    tiers,
                    groups,
                    transactions,
                    mayGrow,
                    mayConfigure,
                    mayReassign,
                }) => (
                    <>
                        {isHeldByRestore ? <RestoreNotice topic={topic} /> : <CopyNotice copy={copy} />}
                        <Notice>
                            {summary.records === 0 &&
                                !!sizeOf(summary) &&
                                "The topic has no records. Its size falls once the brokers have removed the old files."}
                        </Notice>
                        {retentionReminder && <RetentionNotice {...retentionReminder} />}
                        <Lines
                            tone="warn"
                            most={3}
                            lines={transactions
                                .filter(({ ageMs }) => ageMs === null || ageMs >= notableTransactionMs)
                                .map(({ partition, reason }) => `Partition ${partition} is ${reason}.`)}
                        />
                        <Tabs
                            query={{ topic }}
                            tabs={{
                                Records: <Records key={timesEmptied} topic={topic} isCompacted={!!cleanupPolicy?.includes("compact")} />,
                                Partitions: <Partitions topic={topic} partitions={partitions} tiers={tiers} mayGrow={mayGrow} mayReassign={mayReassign} />,
                                Groups: (
                                    <GroupTable
                                        groups={groups}
                                        empty={
                                            summary.groups === null
                                                ? "Which groups read this topic is unknown at the moment."
                                                : "No group has committed offsets for this topic."
                                        }
                                    />
                                ),
                                Schemas: session().hasRegistry && <TopicSubjects topic={topic} />,
                                Configuration: <Configuration topic={topic} mayChange={mayConfigure} />,
                                Why: session().hasHistory !== false && <Events kind="topic" name={topic} />,
                            }}
                        >
                            <Facts
                                facts={{
                                    Records: records(summary.records, !!cleanupPolicy?.includes("compact")),
                                    Size: figure(sizeOf(summary), bytes),
                                    ...(tiers && { "Local size": figure(summary.bytes, bytes), Storage: "Tiered" }),
                                    "Records/s": rate(summary.rate, summary.records),
                                    Partitions: summary.partitions,
                                    Replicas: summary.replicas,
                                    "Worst lag": summary.groups === 0 ? "–" : figure(summary.lag),
                                }}
                            />
                        </Tabs>
                    </>
                )}
            </Await>
        </>
    );
}

function outOfSync({ outOfSync, adding }: Partition) {
    const behind = outOfSync.filter((broker) => !adding.includes(broker));
    if (!outOfSync.length) return "–";
    return (
        <>
            {behind.length > 0 && <Badge tone="warn">{behind.join(", ")}</Badge>} {adding.length > 0 && <Badge>{adding.join(", ")} copying</Badge>}
        </>
    );
}

function Partitions({
    topic,
    partitions,
    tiers,
    mayGrow,
    mayReassign,
}: { topic: string } & Pick<Description, "partitions" | "tiers" | "mayGrow" | "mayReassign">) {
    const byIndex = new Map(tiers?.map((one) => [one.partition, one]));
    const ifTiered = (title: string, key: keyof Tiers) => (tiers ? [minor(amount<Partition>(title, (row) => byIndex.get(row.index)?.[key] ?? null))] : []);
    async function add({ total }: Values) {
        await change("PUT", url("topic/partitions", { topic }), Number(total));
        return new Report(`${topic} now has ${count(Number(total), "partition")}.`);
    }

    const grow = (
        <Dialog title="Add partitions" action="Add" submit={add}>
            <p>
                The topic has {count(partitions.length, "partition")}. With more, new records of a key may go to another partition than its old ones. Partitions
                cannot be removed.
            </p>
            <Field label="New total" name="total" type="number" min={partitions.length + 1} required />
        </Dialog>
    );
    return (
        <>
            <Table<Partition>
                label="Partitions"
                rows={partitions}
                sort="Partition"
                columns={[
                    { title: "Partition", order: (row) => row.index, cell: (row) => row.index },
                    { title: "Leader", order: (row) => row.leader, cell: (row) => (row.leader < 0 ? <Badge tone="bad">None</Badge> : row.leader) },
                    text("Replicas", (row) => row.replicas.join(", "), "minor"),
                    { title: "Out of sync", cell: outOfSync },
                    minor(amount("First offset", (row) => row.start)),
                    ...ifTiered("First local offset", "localStart"),
                    minor(amount("End offset", (row) => row.end)),
                    ...ifTiered("Records to upload", "uploadLag"),
                    ...(tiers ? [minor(amount<Partition>("Local size", (row) => row.bytes, bytes))] : []),
                    minor(amount<Partition>("Size", sizeOf, bytes)),
                    actions((row) => (
                        <Opens
                            isAllowed={mayReassign}
                            label={`Reassign partition ${row.index}`}
                            dialog={<Reassign topic={topic} partition={row.index} from={row.replicas} />}
                        >
                            Reassign
                        </Opens>
                    )),
                ]}
            />
            <div class="row end">
                <Opens isAllowed={mayGrow} dialog={grow}>
                    Add partitions
                </Opens>
            </div>
        </>
    );
}
