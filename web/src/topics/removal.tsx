import { Report } from "../page/actions";
import { Confirm, topicWord } from "../page/confirm";
import { leavePage } from "../page/route";
import { visible } from "../page/words";

interface Deletion {
    /** A sentence, which may end with a command. Null without a backup. */
    undo: string | null;
}

function adviceOf(title: string, { undo }: Deletion) {
    if (!undo) return;
    const [words, command] = visible(undo).split(/(barnabas undo .*)/s);
    return new Report([<p>{words}</p>, command && <pre class="command">{command}</pre>], title);
}

const removal = (topic: string) => ({ request: () => ({ query: { topic } }), wordLabel: topicWord, isDangerous: true });

export function Delete({ topic }: { topic: string }) {
    function done(deletion: Deletion) {
        leavePage("topic", topic);
        return adviceOf(`Deleted ${topic}`, deletion);
    }
    return <Confirm title={`Delete ${topic}?`} action="Delete" route="DELETE topic" done={done} {...removal(topic)} />;
}

export function Empty({ topic, onEmptied }: { topic: string; onEmptied: () => void }) {
    function done(deletion: Deletion) {
        onEmptied();
        return adviceOf(`Emptied ${topic}`, deletion) ?? new Report(`Emptied ${topic}.`);
    }
    return (
        <Confirm title={`Empty ${topic}?`} action="Empty" route="DELETE topic/records" done={done} {...removal(topic)}>
            <p class="muted">
                An emptied topic keeps its partitions and settings, and new records continue at the current offsets. A group that has not read to the end
                resumes where its <code>auto.offset.reset</code> says.
            </p>
        </Confirm>
    );
}
