import { change, url } from "../page/api";
import { Dialog, Field } from "../page/forms";
import { Notice } from "../page/layout";
import { count } from "../page/words";
import type { TopicSummary } from "./topics";

interface Props {
    topic: TopicSummary;
    policy: string[] | null;
}

export const unknownGroups = "Which groups read this topic is unknown at the moment.";

function Loss({ topic: { warning, records, groups }, policy }: Props) {
    const what = records === null ? "all its records" : `${records && policy?.includes("compact") !== false ? "up to " : ""}${count(records, "record")}`;
    return (
        <>
            <p>
                This deletes {what} and cannot be undone. {groups === null ? unknownGroups : groups > 0 && `The topic is read by ${count(groups, "group")}.`}
            </p>
            <Notice tone="warn">{warning}</Notice>
        </>
    );
}

const Confirmation = () => <Field label="Type the topic's name to confirm" name="name" />;

export function Delete({ topic, policy }: Props) {
    async function remove() {
        await change("DELETE", url("topic", { topic: topic.name }));
        location.hash = "/topics";
    }
    return (
        <Dialog title={`Delete ${topic.name}?`} action="Delete" isDangerous isReady={({ name }) => name === topic.name} submit={remove}>
            <Loss topic={topic} policy={policy} />
            <Confirmation />
        </Dialog>
    );
}

export function Empty({ topic, policy, onEmptied }: Props & { onEmptied: () => void }) {
    if (policy?.includes("delete") === false)
        return (
            <Dialog title={`${topic.name} cannot be emptied`}>
                <p>
                    Brokers empty a topic only if its <code>cleanup.policy</code> includes <code>delete</code>
                    {policy.includes("compact") ? ", and this one is only compacted." : "."}
                </p>
                <p>
                    To empty it anyway, add <code>delete</code> to that setting under Configuration, empty the topic, and change the setting back. In between,{" "}
                    <code>retention.ms</code> and <code>retention.bytes</code> apply. To remove a single key, produce a tombstone for it.
                </p>
            </Dialog>
        );
    const empty = () => change("DELETE", url("topic/records", { topic: topic.name })).finally(onEmptied);
    return (
        <Dialog title={`Empty ${topic.name}?`} action="Empty" isDangerous isReady={({ name }) => name === topic.name} submit={empty}>
            <Loss topic={topic} policy={policy} />
            <p>
                The topic keeps its partitions and settings, and new records continue at the current offsets. A group that has not read to the end resumes where
                its <code>auto.offset.reset</code> says.
            </p>
            <Notice tone="warn">
                {policy?.includes("compact") &&
                    "The latest value of every key is deleted too. No tombstones are written, so applications keep the values that they have already read."}
            </Notice>
            <Confirmation />
        </Dialog>
    );
}
