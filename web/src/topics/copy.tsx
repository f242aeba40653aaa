import type { Figure } from "../page/api";
import { Badge, Lines } from "../page/layout";
import { duration } from "../page/words";

/** A topic that only `barnabas mirror` may write to. */
export interface Copy {
    topic: string;
    ageMs: Figure;
    isFirstCopy: boolean;
    hold: string | null;
}

/** The same limit as in the manual's alert. */
const staleMs = 120_000;

const toneOf = ({ ageMs, hold }: Copy) => (hold ? "bad" : ageMs === null || ageMs > staleMs ? "warn" : undefined);

const inSeconds = (ms: number) => duration(Math.max(Math.round(ms / 1000), 1) * 1000);

export function CopyBadge({ copy }: { copy: Copy }) {
    const state = copy.hold ? "held" : copy.ageMs === null ? "age unknown" : copy.isFirstCopy ? "incomplete" : `${inSeconds(copy.ageMs)} old`;
    return <Badge tone={toneOf(copy)}>Copy, {state}</Badge>;
}

export const RestoreNotice = ({ topic }: { topic: string }) => (
    <div class="notice lines problem warn" role="status">
        <p>A restore holds this topic, so it refuses producers and may be incomplete.</p>
        <p>
            If the restore is no longer running, finish it with <code>barnabas undo {topic} --config FILE</code>, or add <code>--cancel</code> to cancel it.
            FILE is any broker's configuration file.
        </p>
    </div>
);

/** Says that a restore has lifted the topic's limits. The text leads to the command that sets them again. */
export interface Reminder {
    text: string;
    command: string;
}

export const RetentionNotice = ({ text, command }: Reminder) => (
    <div class="notice lines problem warn" role="status">
        <p>{text}</p>
        <p>
            <code>{command}</code>
        </p>
    </div>
);

export function CopyNotice({ copy }: { copy: Copy | null }) {
    if (!copy) return null;
    const age =
        copy.ageMs === null
            ? "Its age is unknown."
            : copy.isFirstCopy
              ? `It is not complete yet; copying began ${inSeconds(copy.ageMs)} ago.`
              : `It was last complete ${inSeconds(copy.ageMs)} ago.`;
    const hold = copy.hold ? [`A partition is held: ${copy.hold}`] : [];
    return <Lines tone={toneOf(copy)} lines={[`This topic is a copy, and refuses producers. ${age}`, ...hold]} />;
}
