import { change, type Figure } from "../page/api";
import { Confirm } from "../page/confirm";
import { Dialog, Field, Opens, type Values } from "../page/forms";
import { Badge, figure, Lines, Notice } from "../page/layout";
import { actions, amount, Table, text, type Column } from "../page/table";
import { bytes, count } from "../page/words";

export interface Move {
    topic: string;
    partition: number;
    from: number[];
    to: number[];
    bytes: Figure;
    copiedBytes: Figure;
}

const nameOf = (move: Move) => `${move.topic}-${move.partition}`;

type Place = Pick<Move, "topic" | "partition">;

export const byPartition = (a: Place, b: Place) => a.topic.localeCompare(b.topic) || a.partition - b.partition;

const route: Column<Move>[] = [text("Partition", nameOf), text("From", (move) => move.from.join(", "), "minor"), text("To", (move) => move.to.join(", "))];

export function Reassign({ topic, partition, from }: Pick<Move, "topic" | "partition" | "from">) {
    const targetOf = ({ brokers = "" }: Values) => (/^[\d\s,]+$/.test(brokers) ? brokers.match(/\d+/g)?.map(Number) : undefined);
    return (
        <Dialog
            title={`Reassign ${topic}-${partition}`}
            action="Reassign"
            isReady={(values) => !!targetOf(values)}
            submit={(values) => change("POST", "cluster/moves", [{ topic, partition, to: targetOf(values) }])}
        >
            {(values: Values) => {
                const replicas = (targetOf(values) ?? from).length;
                return (
                    <>
                        <Field label="Brokers" name="brokers" initial={from.join(", ")} hint="Separated by commas. The first is the preferred leader." />
                        <Notice tone="warn">
                            {replicas !== from.length && `The partition will have ${count(replicas, "replica")} instead of ${from.length}.`}
                        </Notice>
                        <p>Brokers copy at full speed unless a replication throttle is set. The Cluster page shows the progress.</p>
                    </>
                );
            }}
        </Dialog>
    );
}

const drained = (moves: Move[]) => (
    <Table<Move> label="Plan" rows={moves.toSorted(byPartition)} columns={[...route, amount("Size", (move) => move.bytes, bytes)]} />
);

export const Drain = ({ broker }: { broker: number }) => (
    <Confirm
        title={`Drain broker ${broker}`}
        action="Start moving"
        route="POST cluster/drain"
        request={() => ({ query: { broker: `${broker}` } })}
        details={drained}
    >
        <p class="muted">
            Brokers copy at the rate of <code>barnabas.balancer.throttle</code>, and go on if you close this page. A running broker is cordoned: it gets no new
            replicas until you unset its <code>cordoned.log.dirs</code>. Topics that you may not see stay.
        </p>
    </Confirm>
);

const reverted = "The old brokers keep their replicas, and what was copied so far is deleted.";

const Revert = ({ move }: { move: Move }) => (
    <Dialog title={`Revert the move of ${nameOf(move)}?`} action="Revert" submit={() => change("POST", "cluster/moves", [{ ...move, to: null }])}>
        <p>{reverted}</p>
    </Dialog>
);

const RevertAll = () => (
    <Dialog title="Revert all moves?" action="Revert" submit={() => change("DELETE", "cluster/balance")}>
        <p>This also stops a drain or a balance. {reverted} Moves that have ended stay, and so does a drained broker's cordon.</p>
        <p class="muted">
            If <code>barnabas.balancer.mode</code> is on, the brokers may plan new moves later.
        </p>
    </Dialog>
);

/** A drain or a cancellation that this console follows. */
export interface Job {
    title: string;
    isRunning: boolean;
    isDone: boolean;
    partitionsLeft: Figure;
    notes: string[];
}

export const JobStatus = ({ job: { title, isRunning, isDone, partitionsLeft, notes } }: { job: Job }) => (
    <>
        <div class="row">
            <h2>
                {title} {isRunning && !!partitionsLeft && <Badge>{count(partitionsLeft, "partition")} to go</Badge>}
                {!isRunning && <Badge tone={isDone ? "good" : "bad"}>{isDone ? "Done" : "Not finished"}</Badge>}
            </h2>
            {!isRunning && <button onClick={() => change("DELETE", "cluster/job")}>Dismiss</button>}
        </div>
        <Lines tone={isDone ? "good" : "warn"} lines={notes} />
    </>
);

const Finish = () => (
    <Dialog title="Finish the interrupted work?" action="Finish" submit={() => change("POST", "cluster/finish", {})}>
        <p>This lifts the throttles, so that the cluster can be balanced again. It moves no replica, and a drained broker stays cordoned.</p>
    </Dialog>
);

export const Unfinished = () => (
    <div class="notice warn row spread">
        <span>A drain or a balance was interrupted. If the drained broker still has replicas, drain it again. Otherwise finish the work.</span>
        <Opens dialog={<Finish />}>Finish</Opens>
    </div>
);

const progress = (move: Move) =>
    move.bytes === null || move.copiedBytes === null ? (
        figure(null)
    ) : (
        <div class="row">
            <progress aria-label={`Copying ${nameOf(move)}`} max={move.bytes || 1} value={move.copiedBytes} />
            {bytes(move.copiedBytes)} of {bytes(move.bytes)}
        </div>
    );

export const Moves = ({ moves, mayRevert }: { moves: Move[]; mayRevert: boolean }) => (
    <>
        <div class="row">
            <h2>Moving {count(moves.length, "partition")}</h2>
            <Opens isAllowed={mayRevert} dialog={<RevertAll />}>
                Revert all
            </Opens>
        </div>
        <Table<Move>
            label="Moves"
            keyOf={(row) => nameOf(row)}
            rows={moves.toSorted(byPartition)}
            columns={[
                ...route,
                { title: "Progress", cell: progress },
                actions((move) => (
                    <Opens isAllowed={mayRevert} label={`Revert the move of ${nameOf(move)}`} dialog={<Revert move={move} />}>
                        Revert
                    </Opens>
                )),
            ]}
        />
    </>
);
