import { type Figure } from "../page/api";
import { Opens } from "../page/forms";
import { alarm, Await, Badge, Facts, figure, Heading, Lines, Outdated } from "../page/layout";
import { useResource } from "../page/live";
import { href } from "../page/route";
import { session } from "../page/session";
import { actions, amount, minor, Table, text, type Column } from "../page/table";
import { offsetAt, time } from "../page/time";
import { bytes, duration, number, total } from "../page/words";
import { Balancing } from "./balance";
import { Drain, JobStatus, Moves, Unfinished, type Job, type Move } from "./moves";
import { DiskUse, MostLag, Traffic, type Counters, type Lagging } from "./overview";
import { Problems, type Problem } from "./problems";
import { Old, Troubles, type Trouble } from "./troubles";
import { RecentChanges } from "./why";

interface Directory {
    path: string;
    isOffline: boolean;
    isCordoned: boolean;
    bytes: number;
    freeBytes: Figure;
}

/** A time is null if there was nothing to time. */
interface Disk {
    path: string;
    syncsPerSecond: number;
    syncMs: Figure;
    waitMs: Figure;
}

interface Broker {
    id: number;
    address: string | null;
    rack: string | null;
    version: string | null;
    state: keyof typeof tones;
    replicas: number;
    leaders: number;
    directories: Directory[] | null;
    /** Empty for Apache Kafka and earlier releases. */
    disks: Disk[];
}

interface Voter {
    id: number;
    behind: Figure;
    lastHeard: Figure;
}

interface Description {
    clusterId: string;
    partitions: number;
    internalPartitions: number;
    /** False in ZooKeeper mode. */
    hasQuorum: boolean;
    lacksController: boolean;
    problems: Problem[];
    gaps: string[];
    controller: Figure;
    voters: Voter[] | null;
    brokers: Broker[];
    /** True if the user's rights are unknown. */
    mayDescribe: boolean;
    mayDrain: boolean;
    /** The worst ones; the three counts include all. */
    troubles: Trouble[];
    offline: number;
    unreachable: number;
    underReplicated: number;
    moves: Move[];
    job: Job | null;
    /** Whether a drain or a balance was interrupted, and nothing is moving. */
    isUnfinished: boolean;
    unchecked: string[];
    time: number;
    traffic: Counters[] | null;
    /** Null if the cluster has none. */
    backup: { ageMs: Figure } | null;
    mirror: { ageMs: Figure } | null;
    lagging: Lagging[];
}

const tones = { Up: "good", Unknown: "warn", Down: "bad" } as const;

const age = (ms: number) => (ms < 60_000 ? `${Math.floor(ms / 1000)} s` : duration(ms));

export function Cluster() {
    const resource = useResource<Description>("cluster");
    return (
        <>
            <Heading title="Cluster">
                {resource.data?.clusterId && (
                    <span class="muted">
                        Id <code>{resource.data.clusterId}</code>
                    </span>
                )}
            </Heading>
            <Await resource={resource}>
                {({
                    partitions,
                    internalPartitions,
                    hasQuorum,
                    lacksController,
                    problems,
                    gaps,
                    controller,
                    voters,
                    brokers,
                    mayDescribe,
                    mayDrain,
                    troubles,
                    offline,
                    unreachable,
                    underReplicated,
                    moves,
                    job,
                    isUnfinished,
                    unchecked,
                    time,
                    traffic,
                    backup,
                    mirror,
                    lagging,
                }) => (
                    <>
                        <Problems problems={problems} unchecked={unchecked} isCurrent={!resource.error} />
                        <Outdated error={resource.error} />
                        <Lines lines={gaps} most={8} />
                        <Facts
                            facts={{
                                "Brokers up": `${brokers.filter((broker) => broker.state === "Up").length} of ${brokers.length}`,
                                Controller: lacksController ? <span class="alarm bad">None</span> : figure(controller, (id) => `Node ${id}`),
                                Partitions: (
                                    <>
                                        {number(partitions - internalPartitions)}{" "}
                                        {internalPartitions > 0 && <small class="aside">and {number(internalPartitions)} internal</small>}
                                    </>
                                ),
                                "Under-replicated": (
                                    <>
                                        {alarm(underReplicated, "warn")} {lacksController && <Old />}
                                    </>
                                ),
                                Offline: alarm(offline, "bad"),
                                "Backup age": backup ? figure(backup.ageMs, age) : <span class="muted">No backup</span>,
                                ...(mirror && { "Mirror age": figure(mirror.ageMs, age) }),
                            }}
                        />
                        <div class="charts">
                            <Traffic title="Traffic in" direction="bytesIn" isPermitted={mayDescribe} time={time} traffic={traffic} />
                            <Traffic title="Traffic out" direction="bytesOut" isPermitted={mayDescribe} time={time} traffic={traffic} />
                            <DiskUse brokers={brokers} />
                            <MostLag groups={lagging} isComplete={!gaps.length} />
                        </div>
                        <Brokers brokers={brokers} mayDrain={mayDrain} isOld={lacksController} />
                        {brokers.length > 1 && !lacksController && <Balancing mayStart={mayDrain} />}
                        {job && <JobStatus job={job} />}
                        {isUnfinished && !job?.isRunning && mayDrain && <Unfinished />}
                        {moves.length > 0 && <Moves moves={moves} mayRevert={mayDrain} />}
                        {troubles.length > 0 && <Troubles troubles={troubles} total={offline + unreachable + underReplicated} isOld={lacksController} />}
                        {session().hasHistory !== false && <RecentChanges />}
                        <Directories brokers={brokers} />
                        {hasQuorum && !lacksController && <Controllers controller={controller} voters={voters} />}
                    </>
                )}
            </Await>
        </>
    );
}

function stateOf({ state, directories }: Broker) {
    if (state === "Up" && directories?.length && directories.every((directory) => directory.isCordoned)) return <Badge tone="warn">Cordoned</Badge>;
    return <Badge tone={tones[state]}>{state === "Unknown" ? "Unreachable" : state}</Badge>;
}

const Brokers = ({ brokers, mayDrain, isOld }: { brokers: Broker[]; mayDrain: boolean; isOld: boolean }) => (
    <>
        <h2>Brokers</h2>
        <Table<Broker>
            label="Brokers"
            rows={brokers}
            columns={[
                text("Broker", (broker) => `${broker.id}`),
                { title: "State", cell: stateOf },
                minor(text("Address", (broker) => broker.address ?? "unknown")),
                minor(text("Version", (broker) => broker.version?.split("+")[0] ?? "unknown")),
                minor(text("Rack", (broker) => broker.rack ?? "–")),
                minor(amount(isOld ? "Led before" : "Leads", (broker) => broker.leaders)),
                amount("Replicas", (broker) => broker.replicas),
                minor(amount("Size", ({ directories }) => directories && total(directories.map((directory) => directory.bytes)), bytes)),
                actions(({ id, state, replicas }) => (
                    <>
                        {state === "Up" && (
                            <a href={href("broker", { broker: `${id}` })} aria-label={`Settings of broker ${id}`}>
                                Settings
                            </a>
                        )}
                        {mayDrain && brokers.length > 1 && replicas > 0 && !isOld && (
                            <Opens label={`Drain broker ${id}`} dialog={<Drain broker={id} />}>
                                Drain
                            </Opens>
                        )}
                    </>
                )),
            ]}
        />
    </>
);

const Controllers = ({ controller, voters }: Pick<Description, "controller" | "voters">) => (
    <>
        <h2>Controllers</h2>
        <Table<Voter>
            label="Controllers"
            rows={voters ?? []}
            empty="Unknown."
            columns={[
                text("Node", (voter) => `${voter.id}`),
                text("Role", (voter) => (voter.id === controller ? "Leader" : "Follower")),
                minor(amount("Records behind", (voter) => voter.behind)),
                minor(
                    amount(
                        "Last heard from",
                        (voter) => voter.lastHeard,
                        (ms) => `${time(ms).slice(0, -4)} ${offsetAt(ms)}`,
                    ),
                ),
            ]}
        />
    </>
);

type DirectoryRow = Partial<Directory> & { id: number; disk?: Disk };

const rowsOf = ({ id, directories, disks }: Broker): DirectoryRow[] =>
    (directories ?? [null]).map((directory) => ({ id, ...directory, disk: disks.find((disk) => disk.path === directory?.path) }));

/** A disk without writes has nothing to time, which differs from an unknown time. */
const diskTime = (title: string, ms: (disk: Disk) => Figure): Column<DirectoryRow> => ({
    ...amount(title, ({ disk }) => (disk ? (ms(disk) ?? 0) : null)),
    cell: ({ disk }) => (disk && ms(disk) === null ? "–" : figure(disk ? ms(disk) : null, (value) => (value < 0.1 ? "< 0.1 ms" : `${number(value)} ms`))),
});

const Directories = ({ brokers }: { brokers: Broker[] }) => (
    <>
        <div class="row">
            <h2>Log directories</h2>
            {brokers.some((broker) => broker.disks.length > 0) && <a href={href("why", { kind: "disks" })}>Why writes wait</a>}
        </div>
        <Table<DirectoryRow>
            label="Log directories"
            rows={brokers.flatMap(rowsOf)}
            columns={[
                text("Broker", (row) => `${row.id}`),
                {
                    title: "Path",
                    style: "prose",
                    cell: (row) => (
                        <>
                            {row.path ?? figure(null)} {row.isOffline ? <Badge tone="bad">Failed</Badge> : row.isCordoned && <Badge>Cordoned</Badge>}
                        </>
                    ),
                },
                amount("Size", (row) => (row.isOffline === false ? row.bytes! : null), bytes),
                amount("Free", (row) => row.freeBytes ?? null, bytes),
                minor(diskTime("Writes wait", (disk) => disk.waitMs)),
                minor(diskTime("A sync takes", (disk) => disk.syncMs)),
                minor(amount("Syncs a second", (row) => row.disk?.syncsPerSecond ?? null)),
            ]}
        />
    </>
);
