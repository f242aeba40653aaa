import { type Figure } from "../page/api";
import { Await, Badge, Facts, figure, Gaps, Heading, link, Outdated, Search, searched, NoCommits } from "../page/layout";
import { useResource } from "../page/live";
import { amount, minor, Table, text, type Column } from "../page/table";
import { duration, number, spaced, total } from "../page/words";
import type { ServiceDeadLetters } from "./deadletters";
import { DeadLetterNote } from "./queue";

/** Of the oldest unread record. */
export interface Aged {
    ageMs: Figure;
    mayBeOlder: boolean;
}

export interface GroupSummary extends Aged {
    isStuck: boolean;
    /** Records wait for a member that has missed its heartbeat. */
    hasSilentMember: boolean;
    /** Its offsets only record the progress of a mirror or of redrives. */
    isBookmark: boolean;
    redriveOf: string | null;
    name: string;
    state: string;
    type: string;
    topics: Figure;
    lag: Figure;
    reason: string | null;
}

interface QueueTotals {
    name: string;
    inFlight: number;
    deadLetters: number;
    isHeldUp: boolean;
    isFailing: boolean;
    hasProblem: boolean;
}

const isQueue = (group: GroupSummary) => group.type.toLowerCase() === "share";

const nameColumn: Column<GroupSummary> = { title: "Name", style: "prose", order: (group) => group.name, cell: (group) => link("group", group.name) };

const stateColumn: Column<GroupSummary> = {
    title: "State",
    order: (group) => group.state,
    cell: ({ state, redriveOf }) =>
        redriveOf ? (
            <Badge>Redrive progress</Badge>
        ) : (
            <Badge tone={state === "Stable" ? "good" : state === "Empty" ? undefined : "warn"}>{spaced(state)}</Badge>
        ),
};

export const LagReason = ({ reason }: Pick<GroupSummary, "reason">) => (reason ? <small class="reason">{reason}</small> : null);

export const ageOf = ({ ageMs, mayBeOlder }: Aged) =>
    ageMs === null ? "–" : `${mayBeOlder ? "over " : ""}${duration(Math.max(ageMs - (ageMs % 1000), 1000))}`;

export const hasStopped = ({ state }: { state: string }) => state === "Empty";

/** A group without members is not held up by a record. */
export function Standstill({ group }: { group: GroupSummary }) {
    if (!group.isStuck) return group.hasSilentMember ? <Badge tone="warn">Member silent</Badge> : null;
    return hasStopped(group) ? <Badge>Stopped</Badge> : <Badge tone="warn">Stuck</Badge>;
}

const ageColumn: Column<GroupSummary> = {
    title: "Oldest unread",
    style: "number minor",
    order: (group) => group.ageMs ?? -1,
    cell: (group) => (
        <>
            {ageOf(group)} <Standstill group={group} />
        </>
    ),
};

const lagColumn: Column<GroupSummary> = {
    ...amount("Lag", (group) => (group.redriveOf ? 0 : group.lag)),
    cell(group) {
        if (group.redriveOf) return "–";
        if (group.topics === 0) return <NoCommits />;
        return (
            <>
                {figure(group.lag)} <LagReason reason={group.reason} />
            </>
        );
    },
};

export const GroupTable = ({ groups, empty }: { groups: GroupSummary[]; empty: string }) => (
    <Table<GroupSummary>
        label="Groups"
        keyOf={(row) => row.name}
        rows={groups}
        sort="-Lag"
        empty={empty}
        columns={[
            nameColumn,
            stateColumn,
            minor(text("Protocol", (group) => group.type)),
            minor(amount("Topics", (group) => group.topics)),
            lagColumn,
            ageColumn,
        ]}
    />
);

/** The leaders report only busy queues, so the others have nothing in flight, unless a report is missing. */
function QueueTable({ groups }: { groups: GroupSummary[] }) {
    const { data, error } = useResource<{ queues: QueueTotals[]; notes: string[]; serviceDeadLetters: ServiceDeadLetters[] }>("queues");
    const totals = new Map(data?.queues.map((queue) => [queue.name, queue]));
    const sum = (field: "inFlight" | "deadLetters") => (group: GroupSummary) => (data?.notes.length === 0 ? (totals.get(group.name)?.[field] ?? 0) : null);
    function deadLetters(group: GroupSummary) {
        const ofService = data?.serviceDeadLetters.filter((topic) => topic.group === group.name) ?? [];
        if (ofService.length) return total([...ofService.map((topic) => topic.waiting ?? topic.records), totals.get(group.name)?.deadLetters ?? 0]);
        return group.state === "Empty" && !totals.has(group.name) ? null : sum("deadLetters")(group);
    }
    const state = (group: GroupSummary) =>
        totals.get(group.name)?.hasProblem ? (
            <Badge tone="bad">Dead letters fail</Badge>
        ) : totals.get(group.name)?.isHeldUp ? (
            <Badge tone="warn">Held up</Badge>
        ) : totals.get(group.name)?.isFailing ? (
            <Badge tone="warn">Jobs fail</Badge>
        ) : (
            stateColumn.cell(group)
        );
    return (
        <>
            <h2>Queues</h2>
            <Outdated error={error} />
            <Gaps gaps={data?.notes} />
            <Table<GroupSummary>
                label="Queues"
                keyOf={(row) => row.name}
                rows={groups}
                sort="-Lag"
                columns={[
                    nameColumn,
                    { ...stateColumn, cell: state },
                    minor(amount("In flight", sum("inFlight"))),
                    minor(amount("Dead letters", deadLetters)),
                    lagColumn,
                ]}
            />
            <DeadLetterNote />
        </>
    );
}

export function Groups() {
    const resource = useResource<{ groups: GroupSummary[]; gaps: string[] }>("groups");
    const rows = searched(resource.data?.groups ?? [], (group) => group.name);
    const queues = rows.filter(isQueue),
        others = rows.filter((group) => !isQueue(group));
    const inState = (state: RegExp) => number(rows.filter((group) => state.test(group.state)).length);
    return (
        <>
            <Heading title="Groups" />
            <Await resource={resource}>
                {({ gaps }) => (
                    <>
                        <Facts
                            facts={{
                                Groups: number(rows.length),
                                Stable: inState(/Stable/),
                                Rebalancing: inState(/Rebalance|Assigning|Reconciling/),
                                "Total lag": figure(gaps.length ? null : total(rows.filter((group) => !group.isBookmark).map((group) => group.lag))),
                            }}
                        />
                        <div class="row">
                            <Search label="Search groups" />
                        </div>
                        {(others.length > 0 || queues.length === 0) && (
                            <GroupTable groups={others} empty="No groups to show yet. A group appears when its first consumer joins." />
                        )}
                        {queues.length > 0 && <QueueTable groups={queues} />}
                    </>
                )}
            </Await>
        </>
    );
}
