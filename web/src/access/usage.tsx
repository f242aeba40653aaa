import { Await, Gaps, Search, searched } from "../page/layout";
import { useResource } from "../page/live";
import { amount, minor, Table, text } from "../page/table";
import { bytes, duration } from "../page/words";

interface UserUsage {
    user: string;
    written: number;
    read: number;
    throttledMs: number;
}

interface PrefixUsage {
    prefix: string;
    topics: number;
    partitions: number;
    stored: number;
}

export function Usage() {
    return (
        <Await resource={useResource<{ users: UserUsage[]; prefixes: PrefixUsage[]; gaps: string[] }>("usage")}>
            {({ users, prefixes, gaps }) => (
                <>
                    <Gaps gaps={gaps} />
                    <Search label="Search users and prefixes" />
                    <h2>Traffic since the brokers have started</h2>
                    <Table<UserUsage>
                        label="Traffic of users"
                        rows={searched(users, (one) => one.user)}
                        sort="-Written"
                        empty="Nobody has written or read yet."
                        columns={[
                            text("User", (one) => one.user),
                            amount("Written", (one) => one.written, bytes),
                            amount("Read", (one) => one.read, bytes),
                            minor(amount("Throttled", (one) => one.throttledMs, duration)),
                        ]}
                    />
                    <h2>Storage, with all replicas</h2>
                    <Table<PrefixUsage>
                        label="Storage of prefixes"
                        rows={searched(prefixes, (one) => one.prefix)}
                        sort="-Stored"
                        empty="There are no topics yet."
                        columns={[
                            text("Prefix", (one) => one.prefix),
                            minor(amount("Topics", (one) => one.topics)),
                            amount("Partitions", (one) => one.partitions),
                            amount("Stored", (one) => one.stored, bytes),
                        ]}
                    />
                </>
            )}
        </Await>
    );
}
