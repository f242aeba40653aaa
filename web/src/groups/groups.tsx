import { type Figure } from "../page/api";
import { Await, Badge, Facts, figure, Heading, link, Search, searched, NoCommits } from "../page/layout";
import { useResource } from "../page/live";
import { amount, minor, Table, text } from "../page/table";
import { number, spaced, total } from "../page/words";

export interface GroupSummary {
    name: string;
    state: string;
    type: string;
    topics: Figure;
    lag: Figure;
}

export const GroupTable = ({ groups, empty }: { groups: GroupSummary[]; empty: string }) => (
    <Table<GroupSummary>
        label="Groups"
        keyOf={(row) => row.name}
        rows={groups}
        sort="-Lag"
        empty={empty}
        columns={[
            { title: "Name", style: "prose", order: (group) => group.name, cell: (group) => link("group", group.name) },
            {
                title: "State",
                order: (group) => group.state,
                cell: ({ state }) => <Badge tone={state === "Stable" ? "good" : state === "Empty" ? undefined : "warn"}>{spaced(state)}</Badge>,
            },
            minor(text("Protocol", (group) => group.type)),
            minor(amount("Topics", (group) => group.topics)),
            { ...amount("Lag", (group) => group.lag), cell: (group) => (group.topics === 0 ? <NoCommits /> : figure(group.lag)) },
        ]}
    />
);

export function Groups() {
    const resource = useResource<{ groups: GroupSummary[]; gaps: string[] }>("groups");
    const rows = searched(resource.data?.groups ?? [], (group) => group.name);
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
                                "Total lag": figure(gaps.length ? null : total(rows.map((group) => group.lag))),
                            }}
                        />
                        <div class="row">
                            <Search label="Search groups" />
                        </div>
                        <GroupTable groups={rows} empty="No groups to show yet. A group appears when its first consumer joins." />
                    </>
                )}
            </Await>
        </>
    );
}
