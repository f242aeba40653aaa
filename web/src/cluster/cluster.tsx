import { type Figure } from "../page/api";
import { Opens } from "../page/forms";
import { alarm, Await, Badge, Facts, figure, Heading } from "../page/layout";
import { useResource } from "../page/live";
import { href } from "../page/route";
import { actions, amount, minor, Table, text } from "../page/table";
import { bytes, number, time, total } from "../page/words";
import { byPartition, Drain, Moves, type Move } from "./moves";

interface Directory {
    path: string;
    isOffline: boolean;
    isCordoned: boolean;
    bytes: number;
    freeBytes: Figure;
}

interface Broker {
    id: number;
    address: string | null;
    rack: string | null;
    state: keyof typeof tones;
    replicas: number;
    leaders: number;
    directories: Directory[] | null;
}

interface Voter {
    id: number;
    behind: Figure;
    lastHeard: Figure;
}

interface Trouble {
    topic: string;
    partition: number;
    hasLeader: boolean;
    reasons: string[];
}

interface Description {
    clusterId: string;
    partitions: number;
    /** False in ZooKeeper mode. */
    hasQuorum: boolean;
    controller: Figure;
    voters: Voter[] | null;
    brokers: Broker[];
    troubles: Trouble[];
    moves: Move[];
}

const tones = { Up: "good", Unknown: "warn", Down: "bad" } as const;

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
                {({ partitions, hasQuorum, controller, voters, brokers, troubles, moves }) => (
                    <>
                        <Facts
                            facts={{
                                "Brokers up": `${brokers.filter((broker) => broker.state === "Up").length} of ${brokers.length}`,
                                Controller: figure(controller, (id) => `Node ${id}`),
                                Partitions: number(partitions),
                                "Under-replicated": alarm(troubles.filter((trouble) => trouble.hasLeader).length, "warn"),
                                Offline: alarm(troubles.filter((trouble) => !trouble.hasLeader).length, "bad"),
                            }}
                        />
                        <Brokers brokers={brokers} />
                        {moves.length > 0 && <Moves moves={moves} />}
                        {troubles.length > 0 && <Troubles troubles={troubles} />}
                        <Directories brokers={brokers} />
                        {hasQuorum && <Controllers controller={controller} voters={voters} />}
                    </>
                )}
            </Await>
        </>
    );
}

const Brokers = ({ brokers }: { brokers: Broker[] }) => (
    <>
        <h2>Brokers</h2>
        <Table<Broker>
            label="Brokers"
            rows={brokers}
            columns={[
                text("Broker", (broker) => `${broker.id}`),
                { title: "State", cell: ({ state }) => <Badge tone={tones[state]}>{state}</Badge> },
                minor(text("Address", (broker) => broker.address ?? "unknown")),
                minor(text("Rack", (broker) => broker.rack ?? "–")),
                minor(amount("Leads", (broker) => broker.leaders)),
                amount("Replicas", (broker) => broker.replicas),
                minor(amount("Size", ({ directories }) => directories && total(directories.map((directory) => directory.bytes)), bytes)),
                actions(
                    ({ id, replicas }) =>
                        brokers.length > 1 &&
                        replicas > 0 && (
                            <Opens label={`Drain broker ${id}`} dialog={<Drain broker={id} />}>
                                Drain
                            </Opens>
                        ),
                ),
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
                amount(
                    "Last heard from",
                    (voter) => voter.lastHeard,
                    (ms) => time(ms).slice(0, -4),
                ),
            ]}
        />
    </>
);

const Troubles = ({ troubles }: { troubles: Trouble[] }) => (
    <>
        <h2>Partitions that lack replicas</h2>
        <Table<Trouble>
            label="Partitions that lack replicas"
            rows={troubles.toSorted((a, b) => +a.hasLeader - +b.hasLeader || byPartition(a, b))}
            columns={[
                {
                    title: "Partition",
                    cell: ({ topic, partition }) => (
                        <a href={href("why", { name: topic, partition: `${partition}` })}>
                            {topic}-{partition}
                        </a>
                    ),
                },
                { title: "State", cell: ({ hasLeader }) => (hasLeader ? <Badge tone="warn">Under-replicated</Badge> : <Badge tone="bad">Offline</Badge>) },
                text("Why", (trouble) => trouble.reasons.join(" "), "prose"),
            ]}
        />
    </>
);

const Directories = ({ brokers }: { brokers: Broker[] }) => (
    <>
        <h2>Log directories</h2>
        <Table<Partial<Directory> & { id: number }>
            label="Log directories"
            rows={brokers.flatMap(({ id, directories }) => (directories ?? [null]).map((directory) => ({ id, ...directory })))}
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
            ]}
        />
    </>
);
