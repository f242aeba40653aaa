import { useEffect, useState } from "preact/hooks";
import { Report } from "../page/actions";
import { call, change, loaded, type Loaded } from "../page/api";
import { Dialog, Opens } from "../page/forms";
import { Await, Notice } from "../page/layout";
import { session } from "../page/session";
import { Table, text, type Column } from "../page/table";
import { bytes, number, visible } from "../page/words";
import { Events } from "./why";

type Load = Record<"replicas" | "leaders" | "bytes", number>;

interface Broker {
    id: number;
    rack: string | null;
    before: Load;
    after: Load;
}

interface Plan {
    brokers: Broker[];
    moves: number;
    summary: string[];
    notes: string[];
    refusal: string | null;
}

/** Two bars for each broker, on one scale: now, and after the plan. */
function bars(title: string, key: keyof Load, brokers: Broker[], format: (value: number) => string): Column<Broker> {
    const max = Math.max(1, ...brokers.flatMap(({ before, after }) => [before[key], after[key]]));
    return {
        title,
        cell: ({ before, after }) => (
            <div class="before-after">
                {format(before[key])} → {format(after[key])}
                <svg aria-hidden="true">
                    <rect class="before" height="6" rx="2" width={`${(100 * before[key]) / max}%`} />
                    <rect class="after" y="8" height="6" rx="2" width={`${(100 * after[key]) / max}%`} />
                </svg>
            </div>
        ),
    };
}

function Balance({ mayStart }: { mayStart: boolean }) {
    const [plan, setPlan] = useState<Loaded<Plan>>({});
    useEffect(() => void loaded(call<Plan>("GET", "cluster/balance")).then(setPlan), []);
    async function start() {
        await change("POST", "cluster/balance", {});
        const notice = <Notice tone="good">The brokers have the request, and go on if you close this page.</Notice>;
        return new Report([notice, <Events kind="balancer" name="all" />], "Balance the cluster");
    }

    return (
        <Dialog
            title="Balance the cluster"
            action={session().isReadOnly || !mayStart ? undefined : "Start balancing"}
            isReady={() => !!plan.data?.moves && !plan.data.refusal}
            submit={start}
        >
            <Await resource={plan}>
                {({ brokers, moves, summary, notes, refusal }) => (
                    <>
                        <Notice tone="warn">{refusal}</Notice>
                        <p>{visible([...summary, ...notes].join(" "))}</p>
                        <Table<Broker>
                            label="Before and after"
                            rows={brokers}
                            columns={[
                                text("Broker", ({ id, rack }) => (rack ? `${id} (${rack})` : `${id}`)),
                                bars("Size", "bytes", brokers, bytes),
                                bars("Replicas", "replicas", brokers, number),
                                bars("Leaders", "leaders", brokers, number),
                            ]}
                        />
                        {moves > 0 && <p class="muted">The brokers plan again when they start, with all topics and their write rates.</p>}
                    </>
                )}
            </Await>
        </Dialog>
    );
}

const History = () => (
    <Dialog title="What the balancer has done">
        <Events kind="balancer" name="all" />
    </Dialog>
);

export const Balancing = ({ mayStart }: { mayStart: boolean }) => (
    <div class="row end">
        {session().hasHistory && (
            <Opens onlyReads dialog={<History />}>
                Balancer events
            </Opens>
        )}
        <Opens onlyReads dialog={<Balance mayStart={mayStart} />}>
            Balance
        </Opens>
    </div>
);
