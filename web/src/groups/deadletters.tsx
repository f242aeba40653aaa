// What the pages of groups say about dead letters, and the page of the group that remembers their redrives.
import type { Figure } from "../page/api";
import { Confirm } from "../page/confirm";
import { Opens } from "../page/forms";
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

const Forget = ({ group }: { group: string }) => (
    <Confirm
        title={`Delete ${group}?`}
        action="Delete"
        isDangerous
        route="DELETE group"
        request={() => ({ query: { group } })}
        wordLabel="Type the dead-letter topic's name to confirm"
        done={() => leavePage("group", group)}
    />
);

export const RedriveGroup = ({ group, topic, error }: { group: string; topic: string; error?: string }) => (
    <>
        <Heading title={group}>
            <Opens style="quiet" dialog={<Forget group={group} />}>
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
