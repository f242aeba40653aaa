import { Badge } from "../page/layout";
import { href } from "../page/route";
import { session } from "../page/session";
import { Table, text } from "../page/table";
import { count, number } from "../page/words";
import { byPartition } from "./moves";

/** The worst first. */
const states = { Offline: "Offline", Unreachable: "Unreachable", UnderReplicated: "Under-replicated" };

export interface Trouble {
    topic: string;
    partition: number;
    isInternal: boolean;
    state: keyof typeof states;
    reasons: string[];
}

export const Old = () => <Badge>Out of date</Badge>;

type Row = Trouble & { partitions: number };

/** Internal topics have dozens of partitions each, which would bury the user's own. They get one row for each state, after the others. */
function rowsOf(troubles: Trouble[]) {
    const rows = new Map<string, Row>();
    for (const trouble of troubles) {
        const key = `${trouble.topic} ${trouble.isInternal ? trouble.state : trouble.partition}`,
            old = rows.get(key);
        rows.set(key, { ...trouble, partitions: (old?.partitions ?? 0) + 1, reasons: [...new Set([...(old?.reasons ?? []), ...trouble.reasons])] });
    }
    const rank = (row: Row) => Object.keys(states).indexOf(row.state);
    return [...rows.values()].sort((a, b) => +a.isInternal - +b.isInternal || rank(a) - rank(b) || byPartition(a, b));
}

function name({ topic, partition, partitions }: Row) {
    const details = href("topic", { topic, tab: "partitions" });
    if (partitions > 1)
        return (
            <>
                <a href={details}>{topic}</a> <small>{count(partitions, "partition")}</small>
            </>
        );
    return (
        <a href={session().hasHistory === false ? details : href("why", { name: topic, partition: `${partition}` })}>
            {topic}-{partition}
        </a>
    );
}

export const Troubles = ({ troubles, total, isOld }: { troubles: Trouble[]; total: number; isOld: boolean }) => (
    <>
        <h2>Partitions that lack replicas {isOld && <Old />}</h2>
        {total > troubles.length && (
            <p class="muted">
                The table has {number(troubles.length)} of {count(total, "partition")}, the offline ones first.
            </p>
        )}
        <Table<Row>
            label="Partitions that lack replicas"
            rows={rowsOf(troubles)}
            columns={[
                { title: "Partition", style: "prose", cell: name },
                { title: "State", cell: ({ state }) => <Badge tone={state === "Offline" ? "bad" : "warn"}>{states[state]}</Badge> },
                text("Why", (row) => row.reasons.join(" "), "prose minor"),
            ]}
        />
    </>
);
