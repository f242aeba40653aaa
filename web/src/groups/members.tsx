import { Table, text } from "../page/table";
import { visible } from "../page/words";

/** The actions on a group that the user's rights allow. They are true if the rights are unknown. */
export interface GroupRights {
    delete: boolean;
    reset: boolean;
}

export interface Member {
    memberId: string;
    instanceId: string | null;
    clientId: string;
    host: string;
    assignment: { topic: string; partition: number }[];
}

export const topicsOf = (partitions: { topic: string }[]) => [...new Set(partitions.map(({ topic }) => topic))];

export const Members = ({ members }: { members: Member[] }) => (
    <Table<Member>
        label="Members"
        rows={members}
        empty="No consumer is running in this group."
        columns={[
            {
                title: "Client",
                style: "prose",
                cell: (member) => (
                    <>
                        {visible(member.clientId)}
                        <small>{visible(member.instanceId ?? member.memberId)}</small>
                    </>
                ),
            },
            text("Host", (member) => member.host.replace(/^\//, "")),
            {
                title: "Assignment",
                style: "prose",
                cell: ({ assignment }) =>
                    topicsOf(assignment).map((topic) => (
                        <div>
                            {visible(topic)}:{" "}
                            {assignment
                                .filter((held) => held.topic === topic)
                                .map((held) => held.partition)
                                .sort((a, b) => a - b)
                                .join(", ")}
                        </div>
                    )),
            },
        ]}
    />
);
