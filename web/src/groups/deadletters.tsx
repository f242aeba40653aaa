// What the pages of groups say about dead letters, and the page of the group that remembers their redrives.
import { change, url, type Figure } from "../page/api";
import { Dialog, Field, Opens } from "../page/forms";
import { Heading, link, Outdated } from "../page/layout";
import { leavePage } from "../page/route";
import { count, number } from "../page/words";

export interface LetterTopic {
    topic: string;
    records: Figure;
    /** Null if that is unknown, as before the first redrive. */
    waiting: Figure;
}

/** A dead-letter topic that a service writes itself. */
export interface ServiceDeadLetters extends LetterTopic {
    group: string;
}

function countOf({ records, waiting }: LetterTopic) {
    if (records === null) return "";
    return waiting === null ? count(records, "record") : `${number(waiting)} of ${count(records, "record")} waiting`;
}

export const LetterTopics = ({ topics }: { topics: LetterTopic[] }) => (
    <div class="letters">
        {topics.map((one) => (
            <>
                {link("topic", one.topic)}
                <small>{countOf(one)}</small>
            </>
        ))}
    </div>
);

const Forget = ({ group, topic }: { group: string; topic: string }) => (
    <Dialog
        title={`Delete ${group}?`}
        action="Delete"
        isDangerous
        isReady={({ confirmation }) => confirmation === topic}
        submit={() => change("DELETE", url("group", { group })).then(() => leavePage("group", group))}
    >
        <p>Every dead letter of {topic} then waits again, and the next redrive sends those a second time that were already put back.</p>
        <Field label="Type the dead-letter topic's name to confirm" name="confirmation" />
    </Dialog>
);

export const RedriveGroup = ({ group, topic, error }: { group: string; topic: string; error?: string }) => (
    <>
        <Heading title={group}>
            <Opens style="quiet" dialog={<Forget group={group} topic={topic} />}>
                Delete group
            </Opens>
        </Heading>
        <Outdated error={error} />
        <p class="card padded wrapping">
            This group has no consumers, and no lag. It remembers which dead letters of {link("topic", topic)} have been put back, so that no redrive sends them
            twice.
        </p>
    </>
);
