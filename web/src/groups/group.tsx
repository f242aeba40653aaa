import { Events } from "../cluster/why";
import { change, url, type Figure } from "../page/api";
import { Dialog, Field, Opens, type Values } from "../page/forms";
import { Await, Facts, figure, Heading, link, Notice, Tabs, NoCommits } from "../page/layout";
import { useResource } from "../page/live";
import { href, leavePage, parameter } from "../page/route";
import { session } from "../page/session";
import { amount, minor, Table, text } from "../page/table";
import { count, number, spaced, total, visible } from "../page/words";
import { LagChart } from "./chart";
import { LetterTopics, RedriveGroup, type ServiceDeadLetters } from "./deadletters";
import { ageOf, hasStopped, LagReason, type Aged } from "./groups";
import { Members, topicsOf, type GroupRights, type Member } from "./members";
import { Queue, type QueueDescription } from "./queue";
import { Reset } from "./reset";

interface Offset extends Aged {
    /** The record before which the offset stands still. */
    stuckAt: number | null;
    /** Names the partition's member if its heartbeat is overdue. */
    silence: string | null;
    topic: string;
    partition: number;
    committed: number | null;
    end: Figure;
    lag: Figure;
    owner: string | null;
    reason: string | null;
}

interface Description {
    time: number;
    ageGap: string | null;
    /** The dead-letter topic whose redrives the group remembers. */
    redriveOf: string | null;
    serviceDeadLetters: ServiceDeadLetters[];
    skipped: number;
    reason: string | null;
    state: string;
    type: string;
    assignor: string;
    coordinator: number;
    may: GroupRights;
    members: Member[];
    offsets: Offset[];
}

export function Group() {
    const group = parameter("group"),
        path = url("group", { group });
    const { data: found, error } = useResource<Description | QueueDescription>(path);
    if (found && "partitions" in found) return <Queue group={group} data={found} error={error} />;
    if (found?.redriveOf && !found.members.length) return <RedriveGroup group={group} topic={found.redriveOf} error={error} />;

    const data = found,
        resource = { data, error };
    const committed = data?.offsets.filter((offset) => offset.committed !== null);
    const lags = data?.offsets.map((offset) => offset.lag);
    const lag = lags?.length ? total(lags) : null;
    const oldest = data?.offsets.filter((offset) => offset.ageMs !== null).sort((a, b) => b.ageMs! - a.ageMs!)[0];
    const remove = (
        <Dialog title={`Delete ${group}?`} action="Delete" isDangerous submit={() => change("DELETE", path).then(() => leavePage("group", group))}>
            <p>This deletes the group's offsets. If its consumers return, they start where their auto.offset.reset says.</p>
        </Dialog>
    );
    return (
        <>
            <Heading title={group}>
                {data && (
                    <Opens isAllowed={data.may.delete} style="quiet" dialog={remove}>
                        Delete group
                    </Opens>
                )}
                {!!committed?.length && (
                    <Opens isAllowed={data?.may.delete} style="quiet" dialog={<DeleteOffsets group={group} offsets={committed} />}>
                        Delete offsets
                    </Opens>
                )}
                {!!data?.offsets.length && (
                    <Opens
                        isAllowed={data.may.reset}
                        style="primary"
                        dialog={<Reset group={group} topics={topicsOf(data.offsets)} isActive={data.members.length > 0} />}
                    >
                        Reset offsets
                    </Opens>
                )}
            </Heading>
            <Await resource={resource}>
                {({ time, state, type, assignor, coordinator, members, offsets, reason, skipped, ageGap, serviceDeadLetters }) => (
                    <>
                        <Facts
                            facts={{
                                Lag: lags?.length ? (
                                    <>
                                        {figure(lag)} <LagReason reason={reason} />
                                    </>
                                ) : (
                                    <NoCommits />
                                ),
                                ...(skipped > 0 && { Skipped: count(skipped, "record") }),
                                ...(oldest && { "Oldest unread": ageOf(oldest) }),
                                ...(serviceDeadLetters.length > 0 && { "Dead-letter topic": <LetterTopics topics={serviceDeadLetters} /> }),
                                State: spaced(state),
                                Members: members.length,
                                Protocol: type.toLowerCase(),
                                Assignor: visible(assignor) || "–",
                                Coordinator: `Broker ${coordinator}`,
                            }}
                        />
                        <Notice>{ageGap && visible(ageGap)}</Notice>
                        <LagChart group={group} lag={lag} at={time} />
                        <Tabs
                            query={{ group }}
                            tabs={{
                                Offsets: <Offsets offsets={offsets} isStopped={hasStopped({ state })} />,
                                Members: <Members members={members} />,
                                Why: session().hasHistory !== false && <Events kind="group" name={group} />,
                            }}
                        />
                    </>
                )}
            </Await>
        </>
    );
}

const DeleteOffsets = ({ group, offsets }: { group: string; offsets: Offset[] }) => (
    <Dialog
        title="Delete the offsets for one topic"
        action="Delete"
        isDangerous
        submit={({ topic }) => change("DELETE", url("group/offsets", { group, topic }))}
    >
        {({ topic }: Values) => (
            <>
                <Field label="Topic" name="topic" options={Object.fromEntries(topicsOf(offsets).map((topic) => [topic, topic]))} />
                <p>
                    {visible(group)} forgets its position in {count(offsets.filter((offset) => offset.topic === topic).length, "partition")} of {topic}, which
                    then no longer counts towards its lag. If it reads the topic again, it starts where its <code>auto.offset.reset</code> says.
                </p>
            </>
        )}
    </Dialog>
);

const recordsFrom = ({ topic, partition }: Offset, offset: number) => href("topic", { topic, partition: `${partition}`, from: "offset", at: `${offset}` });

const Offsets = ({ offsets, isStopped }: { offsets: Offset[]; isStopped: boolean }) => (
    <Table<Offset>
        label="Offsets"
        rows={offsets}
        sort="Topic"
        empty="The group has no offsets in the topics that you may describe."
        columns={[
            {
                title: "Topic",
                style: "wrapped",
                order: (row) => row.topic,
                cell: (row) => (
                    <>
                        {link("topic", row.topic)} <LagReason reason={row.reason} />
                    </>
                ),
            },
            { title: "Partition", order: (row) => row.partition, cell: (row) => row.partition },
            minor(text("Read by", (row) => row.owner ?? "–", "short")),
            {
                title: "Committed",
                style: "number",
                cell: (row) =>
                    row.committed === null ? (
                        "–"
                    ) : (
                        <a title="Show the records that the group reads next" href={recordsFrom(row, row.committed)}>
                            {number(row.committed)}
                        </a>
                    ),
            },
            minor(amount("End offset", (row) => row.end)),
            amount("Lag", (row) => row.lag),
            {
                title: "Oldest unread",
                style: "number minor",
                order: (row) => row.ageMs ?? -1,
                cell: (row) => (
                    <>
                        {ageOf(row)}{" "}
                        {row.silence !== null && (
                            <span class="badge warn" title={row.silence}>
                                Member silent
                            </span>
                        )}
                        {row.stuckAt !== null && (
                            <a
                                class={isStopped ? "badge" : "badge warn"}
                                title={`${isStopped ? "The group has no members" : "The offset stands still"}. Show the record that waits`}
                                href={recordsFrom(row, row.stuckAt)}
                            >
                                {isStopped ? "Stopped" : "Stuck"} at {number(row.stuckAt)}
                            </a>
                        )}
                    </>
                ),
            },
        ]}
    />
);
