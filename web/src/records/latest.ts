// The limits of the view of each key's latest value, and what the view says about a list that lacks keys.
import { count, number } from "../page/words";

/** How far a search for the latest values has come. */
export interface Progress {
    values: number;
    /** The size of the values, as characters of JSON. */
    size: number;
    /** The offsets that are still to be read. */
    left: number;
    /** Set once the node has met as many keys as it can remember. */
    keyLimit?: number | null;
    isBusy: boolean;
    /** Whether a call has failed, or a partition could not be read. */
    hasFailed: boolean;
    /** The user has stopped the search before its first page. */
    isUnstarted: boolean;
}

export const maxValues = 5000,
    maxSize = 32 * 2 ** 20;

/** Whether a search has read enough to wait for the user. A small topic is read whole. */
export const pauses = (added: Pick<Progress, "values" | "size">, ms: number) => (added.values >= 200 && added.size >= 2 ** 20) || ms >= 30_000;

/** Why the search cannot go on, if it has reached a limit. */
export function limitOf({ values, size, keyLimit }: Pick<Progress, "values" | "size" | "keyLimit">) {
    if (keyLimit) return `The console follows at most ${number(keyLimit)} keys, including those that are deleted or whose values do not match.`;
    if (values >= maxValues || size >= maxSize) return "The page cannot hold more values.";
}

/** Undefined only if the list has every key. */
export function incompleteness(progress: Progress, topic: string) {
    const { left, isBusy, hasFailed, isUnstarted } = progress;
    if (!left && !hasFailed && !isUnstarted) return;
    if (isBusy && isUnstarted) return;
    const lack = left ? `Keys that were last written in the ${count(left, "unread offset")} are missing.` : "Keys may be missing.";
    const limit = left && limitOf(progress);
    const incomplete = `This list is incomplete. ${lack}`;
    if (limit) return `${incomplete} ${limit} Narrow the search, or run: barnabas consume ${topic} --latest`;
    return left && !isBusy ? `${incomplete} Press Load more.` : incomplete;
}
