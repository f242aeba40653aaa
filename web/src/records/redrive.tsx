import { useLayoutEffect, useState } from "preact/hooks";
import { Report, type Action } from "../page/actions";
import { call, change, loaded, url, type Loaded } from "../page/api";
import { Dialog, Field, type Values } from "../page/forms";
import { Await, link, Notice } from "../page/layout";
import { session } from "../page/session";
import { amount, Table, text } from "../page/table";
import { count, total, visible } from "../page/words";
import { conditionsOf, describe, type Selection } from "./selection";

interface Kind {
    failure: string;
    topic: string;
    records: number;
}

interface Preview {
    target: string | null;
    ends: Record<number, number>;
    records: number;
    strays: number;
    old: number;
    repeated: number;
    withoutCopy: number;
    isCut: boolean;
    continuesRepeat: boolean;
    /** The partitions without a reachable leader. */
    offline: number[];
    warnings: string[];
    kinds: Kind[];
}

/** By user and dead-letter topic. The rest of an unfinished redrive belongs where its first part went, not into the default topic. */
const unfinishedTargets = new Map<string, string>();

/** The selection as the node takes it. */
function choiceOf({ query, records }: Selection) {
    if (records) return { records: records.map(({ partition, offset }) => ({ partition, offset })) };
    if (!conditionsOf(query).length) return {};
    const { from, at, until, partition, filter } = query;
    const hasStart = at !== undefined && (from === "offset" || from === "time");
    return { search: { filter, partition, until, ...(hasStart && { from, at }) } };
}

const offlineNote = ({ offline }: Preview) =>
    offline.length > 0 &&
    `Dead letters of ${offline.length > 1 ? "the partitions" : "partition"} ${offline.join(", ")} are left out: no leader can be reached.`;

function leftOut(preview: Preview, { gaps }: Selection) {
    const withoutCopy = preview.withoutCopy > 0 && `This leaves out ${count(preview.withoutCopy, "dead letter")} without a copy of the failed record.`;
    return visible([offlineNote(preview), withoutCopy, ...preview.warnings, ...gaps].filter(Boolean).join(" "));
}

/** Headers never choose the target, but the user has to know if they name another one. */
function straysNote({ kinds, strays, target: proposed }: Preview, target: string) {
    const sources = new Set(kinds.map((kind) => kind.topic));
    const advice = "All records go to the topic below.";
    if (!proposed && sources.size > 1) return `These dead letters come from several topics. ${advice} To put back those of one topic, filter the list.`;
    // Records without such headers are usual in a topic that no service has named.
    const others = kinds.filter(({ topic }) => topic !== target && topic !== "(none)");
    const differing = target === proposed ? strays : total(others.map((kind) => kind.records));
    return target && differing ? `The headers of ${count(differing, "record")} do not name ${visible(target)}. ${advice}` : "";
}

function Summary({ preview, target }: { preview: Preview; target: string }) {
    const { records, old, repeated, isCut } = preview;
    if (!records && isCut) return <Notice tone="warn">The search has found nothing in its time. Narrow it, or use barnabas redrive.</Notice>;
    if (!records) return <Notice tone={preview.offline.length ? undefined : "good"}>No records are waiting to be put back.</Notice>;
    return (
        <>
            <p>
                {count(records, "record")} will be copied, and will also stay in this topic.{" "}
                {isCut && "More may follow, and the next redrive continues with them."}
            </p>
            <Notice tone="warn">{repeated > 0 && `This repeats ${count(repeated, "record")} from an earlier redrive.`}</Notice>
            <Notice tone="warn">{straysNote(preview, target)}</Notice>
            <Notice tone="warn">
                {old > 0 && `An earlier redrive may have put back ${count(old, "record")} older than 7 days: its offsets expire after that time.`}
            </Notice>
        </>
    );
}

const Kinds = ({ kinds }: { kinds: Kind[] }) => (
    <Table<Kind>
        label="Dead letters"
        rows={kinds}
        columns={[
            text("Failure", (kind) => kind.failure, "prose"),
            text("Named topic", (kind) => kind.topic, "prose"),
            amount("Records", (kind) => kind.records),
        ]}
    />
);

export function Redrive({ topic, selection, onCopied }: { topic: string; selection: Selection; onCopied: () => void }) {
    const [again, setAgain] = useState(false);
    const [startsOver, setStartsOver] = useState(false);
    const [failures, setFailures] = useState(0);
    const [preview, setPreview] = useState<Loaded<Preview>>({});
    // Outlasts each preview, so that the field stays and keeps what the user has typed.
    const [proposed, setProposed] = useState<string>();
    const memo = JSON.stringify([session().user, topic]);
    const choice = { ...choiceOf(selection), again, startsOver: again && startsOver };
    useLayoutEffect(() => {
        const closed = new AbortController();
        setPreview({});
        loaded(call<Preview>("POST", url("redrive/preview", { topic }), choice, closed.signal)).then((news) => {
            if (closed.signal.aborted) return;
            setPreview(news);
            if (news.data?.records) setProposed((before) => before ?? unfinishedTargets.get(memo) ?? news.data!.target ?? "");
        });
        return () => closed.abort();
    }, [again, startsOver, failures]);

    /** Some transactions may have committed, so the next attempt needs a new preview, and must continue after them. */
    function previewAgain(failure: unknown): never {
        setStartsOver(false);
        setFailures(failures + 1);
        throw failure;
    }

    async function run(values: Values, running: Action) {
        const plan = preview.data!;
        const body = { target: values.target.trim(), ends: plan.ends, isCut: plan.isCut, choice };
        running.total = plan.records;
        unfinishedTargets.set(memo, body.target);
        const path = url("redrive", { topic, ...running.watched() });
        const { records, isStopped } = await change<{ records: number; isStopped: boolean }>("POST", path, body).catch(previewAgain);
        const isUnfinished = plan.isCut || isStopped;
        if (!isUnfinished) unfinishedTargets.delete(memo);
        if (!isUnfinished || !selection.isTicked) onCopied();
        const more = again ? "More remain. Redrive with Repeat continues with them." : "More are waiting.";
        const copied = (
            <p role="status">
                {isStopped && "Cancelled."} Copied {count(records, "record")} to {link("topic", body.target)}. {isUnfinished && more} {offlineNote(plan)}
            </p>
        );
        return new Report(copied, "Put the dead letters back");
    }

    return (
        <Dialog title="Put the dead letters back" action="Put back" isReady={() => !!preview.data?.records} submit={run}>
            {({ target = "" }: Values) => (
                <>
                    <Await resource={preview}>{(data) => <Summary preview={data} target={target.trim()} />}</Await>
                    <Notice tone="warn">{preview.data && leftOut(preview.data, selection)}</Notice>
                    {proposed !== undefined && <Field label="Into the topic" name="target" initial={proposed} required />}
                    {!!preview.data?.records && <Kinds kinds={preview.data.kinds} />}
                    <p class="muted">
                        {describe(selection)}{" "}
                        {preview.data?.continuesRepeat && "This continues the repeat that has stopped early, without the records that it has sent."}
                    </p>
                    {!selection.query.onlyWaiting && (
                        <label class="row">
                            <input type="checkbox" checked={again} onChange={() => setAgain(!again)} />
                            Repeat those that were put back before
                        </label>
                    )}
                    {again && (startsOver || preview.data?.continuesRepeat) && (
                        <label class="row">
                            <input type="checkbox" checked={startsOver} onChange={() => setStartsOver(!startsOver)} />
                            Start the repeat over
                        </label>
                    )}
                </>
            )}
        </Dialog>
    );
}
