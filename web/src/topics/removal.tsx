import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { change, url, type Loaded } from "../page/api";
import { Dialog, Field, staysOpen } from "../page/forms";
import { Notice } from "../page/layout";
import { useAnswer } from "../page/live";
import { showPage } from "../page/route";
import { count, visible } from "../page/words";
import type { TopicSummary } from "./topics";

interface Props {
    topic: TopicSummary;
    policy: string[] | null;
}

export const unknownGroups = "Which groups read this topic is unknown at the moment.";

interface Backup {
    savesPoint: boolean;
    clusterHasBackup: boolean;
}

interface Deletion {
    /** A sentence, which may end with a command. Null without a backup. */
    undo?: string | null;
}

function prospect({ data }: Loaded<Backup>) {
    if (data?.savesPoint) return "The topic has a backup, so the console first saves a restore point, and then says how to undo this.";
    return data?.clusterHasBackup === false ? "This cannot be undone." : "This can be undone only if a backup has the topic.";
}

function Loss({ topic: { name, warning, records, groups }, policy }: Props) {
    // The cluster's own topics get no advice on undoing.
    const backup = useAnswer<Backup>(warning ? undefined : url("topic/backup", { topic: name }));
    const what = records === null ? "all its records" : `${records && policy?.includes("compact") !== false ? "up to " : ""}${count(records, "record")}`;
    return (
        <>
            <p>
                This deletes {what}. {groups === null ? unknownGroups : groups > 0 && `The topic is read by ${count(groups, "group")}.`}
            </p>
            <p>{prospect(backup)}</p>
            <Notice tone="warn">{warning}</Notice>
        </>
    );
}

const Confirmation = () => <Field label="Type the topic's name to confirm" name="name" />;

function Undo({ title, advice }: { title: string; advice: string }) {
    const [words, command] = visible(advice).split(/(barnabas undo .*)/s);
    const text = useRef<HTMLParagraphElement>(null);
    // The button that had the focus is gone.
    useLayoutEffect(() => text.current!.focus(), []);
    return (
        <Dialog title={title}>
            <p ref={text} tabIndex={-1}>
                {words}
            </p>
            {command && <pre class="command">{command}</pre>}
        </Dialog>
    );
}

/** Returns the advice after a deletion, and what a dialog's action does with the deletion's response. */
function useAdvice() {
    const [advice, setAdvice] = useState<Deletion["undo"]>();
    function show({ undo }: Deletion) {
        setAdvice(undo);
        return undo && staysOpen;
    }
    return [advice, show] as const;
}

export function Delete({ topic, policy }: Props) {
    const [advice, show] = useAdvice();
    async function remove() {
        const deletion = await change<Deletion>("DELETE", url("topic", { topic: topic.name }));
        showPage("topics");
        return show(deletion);
    }
    if (advice) return <Undo title={`Deleted ${topic.name}`} advice={advice} />;
    return (
        <Dialog title={`Delete ${topic.name}?`} action="Delete" isDangerous isReady={({ name }) => name === topic.name} submit={remove}>
            <Loss topic={topic} policy={policy} />
            <Confirmation />
        </Dialog>
    );
}

export function Empty({ topic, policy, onEmptied }: Props & { onEmptied: () => void }) {
    const [advice, show] = useAdvice();
    if (advice) return <Undo title={`Emptied ${topic.name}`} advice={advice} />;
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
    const empty = () =>
        change<Deletion>("DELETE", url("topic/records", { topic: topic.name }))
            .finally(onEmptied)
            .then(show);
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
