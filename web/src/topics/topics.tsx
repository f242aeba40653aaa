import { Report } from "../page/actions";
import { change, messageOf, url, type Figure } from "../page/api";
import { Dialog, Field, Opens, optionalNumber, type Values } from "../page/forms";
import { Await, Badge, Facts, figure, Heading, link, NoCommits, Search, searched } from "../page/layout";
import { useAnswer, useResource } from "../page/live";
import { parameter, setParameters } from "../page/route";
import { amount, minor, Table } from "../page/table";
import { inWords, withoutUnit } from "../page/units";
import { bytes, number, pairs, total } from "../page/words";
import { CopyBadge, type Copy } from "./copy";

export interface TopicSummary {
    name: string;
    isInternal: boolean;
    /** It belongs to the cluster, even if Kafka does not mark it as internal. */
    isHidden?: boolean;
    warning?: string | null;
    partitions: number;
    replicas: number;
    outOfSync: number;
    moving: number;
    leaderless: number;
    unreachable: number;
    records: Figure;
    bytes: Figure;
    /** What is only in the object store. */
    remoteBytes: Figure;
    rate: Figure;
    groups: Figure;
    lag: Figure;
}

export const sizeOf = ({ bytes, remoteBytes }: Record<"bytes" | "remoteBytes", Figure>) => total([bytes, remoteBytes]);

/** A rate needs two readings, so at first there is none. */
export const rate = (value: Figure, records: Figure) =>
    value === null && records !== null ? (
        <span class="muted" title="Being measured">
            …
        </span>
    ) : (
        figure(value)
    );

/** Compaction leaves gaps between the offsets, and only reading the whole topic would count what is left. */
export const records = (value: Figure, isCompacted: boolean) =>
    value && isCompacted ? (
        <span title="The topic is compacted. Records that compaction has removed are counted too.">
            <span class="muted">up to</span> {number(value)}
        </span>
    ) : (
        figure(value)
    );

const health = (topic: TopicSummary) =>
    topic.leaderless ? (
        <Badge tone="bad">{topic.leaderless} offline</Badge>
    ) : topic.unreachable ? (
        <Badge tone="bad">{topic.unreachable} unreachable</Badge>
    ) : topic.outOfSync ? (
        <Badge tone="warn">{topic.outOfSync} out of sync</Badge>
    ) : topic.moving ? (
        <Badge>{topic.moving} moving</Badge>
    ) : (
        <Badge tone="good">In sync</Badge>
    );

export function Topics() {
    const resource = useResource<{ topics: TopicSummary[]; copies: Copy[] }>("topics");
    const copies = new Map(resource.data?.copies.map((copy) => [copy.topic, copy]));
    const compacted = new Set(useAnswer<string[]>(resource.data && "topics/compacted", resource.data?.topics.length).data);
    const showsInternal = !!parameter("internal");
    const topics = resource.data?.topics.filter((topic) => showsInternal || !(topic.isInternal || topic.isHidden)) ?? [];
    const rows = searched(topics, (topic) => topic.name);
    const sum = (name: "partitions" | "records" | "rate") => total(rows.map((topic) => topic[name]));
    return (
        <>
            <Heading title="Topics">
                <Opens style="primary" dialog={<Create />}>
                    Create topic
                </Opens>
            </Heading>
            <Await resource={resource}>
                {() => (
                    <>
                        <Facts
                            facts={{
                                Topics: number(rows.length),
                                Partitions: figure(sum("partitions")),
                                Size: figure(total(rows.map(sizeOf)), bytes),
                                "Records/s": rate(sum("rate"), sum("records")),
                            }}
                        />
                        <div class="row">
                            <Search label="Search topics" />
                            <label class="row">
                                <input type="checkbox" checked={showsInternal} onChange={() => setParameters({ internal: showsInternal ? "" : "1" })} />
                                Show internal topics
                            </label>
                        </div>
                        <Table<TopicSummary>
                            label="Topics"
                            keyOf={(row) => row.name}
                            rows={rows}
                            sort="Name"
                            empty="No topics to show yet."
                            columns={[
                                {
                                    title: "Name",
                                    style: "prose",
                                    order: (topic) => topic.name,
                                    cell: (topic) =>
                                        copies.has(topic.name) ? (
                                            <>
                                                {link("topic", topic.name)} <CopyBadge copy={copies.get(topic.name)!} />
                                            </>
                                        ) : (
                                            link("topic", topic.name)
                                        ),
                                },
                                {
                                    title: "State",
                                    order: (topic) =>
                                        topic.leaderless || topic.unreachable ? -Infinity : topic.outOfSync ? -topic.outOfSync : topic.moving ? 0 : 1,
                                    cell: health,
                                },
                                minor(amount("Partitions", (topic) => topic.partitions)),
                                minor({ ...amount("Records", (topic) => topic.records), cell: (topic) => records(topic.records, compacted.has(topic.name)) }),
                                minor(amount<TopicSummary>("Size", sizeOf, bytes)),
                                {
                                    title: "Records/s",
                                    style: "number minor",
                                    order: (topic) => topic.rate ?? 0,
                                    cell: (topic) => rate(topic.rate, topic.records),
                                },
                                minor(amount("Groups", (topic) => topic.groups)),
                                {
                                    title: "Worst lag",
                                    style: "number",
                                    order: (topic) => (topic.groups === 0 ? -1 : (topic.lag ?? Infinity)),
                                    cell: (topic) => (topic.groups === 0 ? <NoCommits /> : figure(topic.lag)),
                                },
                            ]}
                        />
                    </>
                )}
            </Await>
        </>
    );
}

const settingsIn = (text: string) => pairs(text).map(([name, value]) => [name, withoutUnit(name, value.trim())]);

function settingsHint(text = "") {
    try {
        const sentences = settingsIn(text).map(([name, value]) => inWords(name, value) && `${name} is ${inWords(name, value)}.`);
        return sentences.join(" ").trim() || "Optional. One setting a line, such as cleanup.policy=compact or retention.ms=30d.";
    } catch (failure) {
        return messageOf(failure);
    }
}

function Create() {
    const create = ({ topic, partitions, replicas, config }: Values) =>
        change("POST", url("topic", { topic }), {
            partitions: optionalNumber(partitions),
            replicas: optionalNumber(replicas),
            config: Object.fromEntries(settingsIn(config)),
        }).then(() => new Report(`Created the topic ${topic}.`));
    return (
        <Dialog title="Create a topic" action="Create" submit={create}>
            {({ config }: Values) => (
                <>
                    <Field label="Name" name="topic" required />
                    <div class="fields">
                        <Field label="Partitions" name="partitions" type="number" min={1} placeholder="Cluster default" />
                        <Field label="Replication factor" name="replicas" type="number" min={1} placeholder="Cluster default" />
                    </div>
                    <Field label="Configuration" name="config" rows={3} hint={settingsHint(config)} />
                </>
            )}
        </Dialog>
    );
}
