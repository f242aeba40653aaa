import { Events } from "../cluster/why";
import { change, url, type Figure } from "../page/api";
import { Dialog, Field, Opens } from "../page/forms";
import { Facts, figure, Gaps, Heading, Lines, link, NoCommits, Outdated, Tabs } from "../page/layout";
import { href, leavePage } from "../page/route";
import { session } from "../page/session";
import { amount, minor, Table } from "../page/table";
import { count, number, spaced, total, visible } from "../page/words";
import { LagChart } from "./chart";
import { LetterTopics, type ServiceDeadLetters } from "./deadletters";
import { Members, topicsOf, type GroupRights, type Member } from "./members";
import { Reset } from "./reset";

interface SharePartition {
    topic: string;
    partition: number;
    hasStarted: boolean;
    start: Figure;
    /** Includes any records that were settled out of order. */
    deletedUnread: number;
    end: Figure;
    lag: Figure;
    inFlight: Figure;
    released: Figure;
    deadLetters: Figure;
    isHeldUp: boolean;
    /** What the record at the start offset waits for. */
    oldest: string | null;
    /** How many jobs keep failing, and for how long. */
    failing: string | null;
    problem: string | null;
}

export interface QueueDescription {
    time: number;
    notes: string[];
    state: string;
    coordinator: number;
    may: GroupRights;
    members: Member[];
    /** Empty if the group keeps no dead letters, and null if that is unknown. */
    deadLetterTopic: string | null;
    deadLetterRecords: Figure;
    deadLettersWaiting: Figure;
    serviceDeadLetters: ServiceDeadLetters[];
    deadLetterWarning: string | null;
    partitions: SharePartition[];
}

const mostLines = 6;

export const DeadLetterNote = () => (
    <small>A broker counts dead letters while the group has consumers connected to it. The dead-letter topic has all of them.</small>
);

/** The page of a share group. */
export function Queue({ group, data, error }: { group: string; data: QueueDescription; error?: string }) {
    const { time, notes, state, coordinator, members, deadLetterTopic, deadLetterWarning, partitions } = data;
    const lags = partitions.filter((row) => row.hasStarted).map((row) => row.lag);
    const lag = lags.length ? total(lags) : null;
    const letterTopics = [
        ...(deadLetterTopic ? [{ topic: deadLetterTopic, records: data.deadLetterRecords, waiting: data.deadLettersWaiting }] : []),
        ...data.serviceDeadLetters,
    ];
    const hasOnlyService = !deadLetterTopic && letterTopics.length > 0;
    const lines = (textOf: (row: SharePartition) => string | null | false) =>
        partitions.filter(textOf).map((row) => `${row.topic}-${row.partition}: ${textOf(row)}.`.replace(/\.\.$/, "."));
    return (
        <>
            <Heading title={group}>
                <Opens isAllowed={data.may.delete} style="quiet" dialog={<Delete group={group} />}>
                    Delete group
                </Opens>
                {partitions.length > 0 && (
                    <>
                        <Opens isAllowed={data.may.delete} style="quiet" dialog={<DeleteOffsets group={group} topics={topicsOf(partitions)} />}>
                            Delete offsets
                        </Opens>
                        <Opens
                            isAllowed={data.may.reset}
                            style="primary"
                            dialog={<Reset kind="queue" group={group} topics={topicsOf(partitions)} isActive={members.length > 0} />}
                        >
                            Reset offsets
                        </Opens>
                    </>
                )}
            </Heading>
            <Outdated error={error} />
            <Gaps gaps={notes} />
            <Lines tone="bad" lines={deadLetterWarning ? [`${deadLetterWarning[0].toUpperCase()}${deadLetterWarning.slice(1)}.`] : []} />
            <Lines tone="bad" lines={lines((row) => row.problem)} most={mostLines} />
            <Lines tone="warn" lines={lines((row) => row.deletedUnread > 0 && `${count(row.deletedUnread, "record")} deleted unread`)} most={mostLines} />
            <Lines tone="warn" lines={lines((row) => row.isHeldUp && row.oldest)} most={mostLines} />
            <Lines tone="warn" lines={lines((row) => row.failing)} most={mostLines} />
            <Facts
                facts={{
                    Lag: lags.length ? figure(lag) : <NoCommits />,
                    "In flight": figure(total(partitions.map((row) => row.inFlight))),
                    "Dead-letter topic": letterTopics.length ? <LetterTopics topics={letterTopics} /> : deadLetterTopic === null ? figure(null) : "None",
                    State: spaced(state),
                    Members: members.length,
                    Protocol: "share",
                    Coordinator: `Broker ${coordinator}`,
                }}
            />
            <LagChart group={group} lag={lag} at={time} />
            <Tabs
                query={{ group }}
                tabs={{
                    Partitions: (
                        <>
                            <Partitions partitions={partitions} countsDeadLetters={!hasOnlyService} />
                            {!hasOnlyService && <DeadLetterNote />}
                        </>
                    ),
                    Members: <Members members={members} />,
                    Why: session().hasHistory !== false && <Events kind="group" name={group} />,
                }}
            />
        </>
    );
}

const Delete = ({ group }: { group: string }) => (
    <Dialog
        title={`Delete ${group}?`}
        action="Delete"
        isDangerous
        submit={() => change("DELETE", url("group", { group })).then(() => leavePage("group", group))}
    >
        <p>
            The group forgets which records are settled. If its consumers return, they start where its <code>share.auto.offset.reset</code> says.
        </p>
    </Dialog>
);

const DeleteOffsets = ({ group, topics }: { group: string; topics: string[] }) => (
    <Dialog
        title="Delete the offsets for one topic"
        action="Delete"
        isDangerous
        submit={({ topic }) => change("DELETE", url("queue/offsets", { group, topic }))}
    >
        <Field label="Topic" name="topic" options={Object.fromEntries(topics.map((topic) => [topic, topic]))} />
        <p>
            {visible(group)} forgets which records of this topic are settled. If it reads the topic again, it starts where its{" "}
            <code>share.auto.offset.reset</code> says. Stop all its consumers first.
        </p>
    </Dialog>
);

const Partitions = ({ partitions, countsDeadLetters }: { partitions: SharePartition[]; countsDeadLetters: boolean }) => (
    <Table<SharePartition>
        label="Partitions"
        rows={partitions}
        sort="Topic"
        empty="The group has no partitions in the topics that you may describe."
        columns={[
            {
                title: "Topic",
                style: "prose",
                order: (row) => row.topic,
                cell: (row) => (
                    <>
                        {link("topic", row.topic)}
                        {row.oldest && !row.isHeldUp && <small>{visible(row.oldest)}</small>}
                    </>
                ),
            },
            { title: "Partition", order: (row) => row.partition, cell: (row) => row.partition },
            {
                title: "Start offset",
                style: "number",
                cell: ({ topic, partition, start }) =>
                    start === null ? (
                        "–"
                    ) : (
                        <a title="Show the oldest unsettled record" href={href("topic", { topic, partition: `${partition}`, from: "offset", at: `${start}` })}>
                            {number(start)}
                        </a>
                    ),
            },
            minor(amount("End offset", (row) => row.end)),
            minor(amount("In flight", (row) => row.inFlight)),
            minor(amount("Released", (row) => row.released)),
            ...(countsDeadLetters ? [minor(amount<SharePartition>("Dead letters", (row) => row.deadLetters))] : []),
            { ...amount("Lag", (row) => row.lag), cell: (row) => (row.hasStarted ? figure(row.lag) : <NoCommits />) },
        ]}
    />
);
