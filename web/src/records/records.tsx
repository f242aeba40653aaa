import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { decoderOf, hasSchema } from "../formats/decode";
import { Field, openDialog, Opens, submitting, valuesOf, type Values } from "../page/forms";
import { Gaps, Lines, Notice } from "../page/layout";
import { href, parameter, setParameters } from "../page/route";
import { fieldText, time, timeIn, zone } from "../page/time";
import { bytes, count, visible } from "../page/words";
import { holdsDeadLetters } from "./deadletters";
import { csv, json, saveRecords, useDownload, type FileFormat } from "./download";
import { Formats, pastedSchemas, savedFormats } from "./formats";
import { LinkedRecord } from "./link";
import { RecordTable } from "./list";
import type { Produced } from "./produce";
import { Redrive } from "./redrive";
import { shownSearch, useSearch, type Query, type Search } from "./search";
import { useSelection, type Selection } from "./selection";
import { DeadLetters } from "./waiting";

const origins = {
    newest: "Newest first",
    oldest: "Oldest first",
    offset: "From an offset",
    time: "From a time",
    live: "Live tail",
    latest: "Latest per key",
};

const examples = {
    '"timed out"': "The key, the value or a header contains this text. Case matters.",
    "key=order-17": "The key is exactly this.",
    "value:refund": "The value contains this.",
    "header.source=web": "A header has this value.",
    ".total>100 .customer.country!=DE": "Fields of a value that is JSON or has a registered schema. A space means AND.",
    ".items[0].sku='gift box'": "One element of an array. Without an index, any element.",
    "key.region=eu": "A field of the key.",
    "(.state=new OR .state=paid) AND NOT key:test": "Conditions combine with AND, OR, NOT and parentheses.",
    "value IS NULL": "Tombstones. For a field or a header: it is null or missing.",
};

function emptyText({ filter, onlyWaiting }: Query, search: Search) {
    if (search.isBusy || search.left || search.error || search.gaps.length || search.lack) return "Nothing so far.";
    if (onlyWaiting) return `No dead letter ${filter ? "that matches the filter " : ""}waits here.`;
    if (search.isLatest) return `No key has a value${filter ? " that matches the filter" : ""}. For deleted keys, press Show all records.`;
    if (filter) return `No ${search.unreadable ? "readable " : ""}record matches the filter.`;
    return "There are no records here.";
}

export function Records({ topic, isCompacted }: { topic: string; isCompacted: boolean }) {
    const { from, at, until, filter } = shownSearch();
    const [formats, setFormats] = useState(() => savedFormats(topic));
    const decoders = useMemo(() => ({ key: decoderOf(formats.key), value: decoderOf(formats.value) }), [formats]);
    const hasPastedSchema = Object.values(formats).some(hasSchema);
    const query = { ...shownSearch(), preview: !hasPastedSchema, ...pastedSchemas(formats) };
    const search = useSearch(topic, query);
    const { ticks, withSelection } = useSelection(topic, query, search);
    const [produced, setProduced] = useState<Produced>();
    // Only a phone hides the options. It shows those that narrow the list.
    const [wantsOptions, setWantsOptions] = useState<boolean>();
    const showsOptions = wantsOptions ?? ((from !== "newest" && !search.isLatest) || until !== undefined || query.partition !== undefined);
    const optional = showsOptions ? "" : "folded";
    const saving = useDownload(topic);
    const form = useRef<HTMLFormElement>(null);

    useLayoutEffect(() => {
        function show(event: Event) {
            const { detail } = event as CustomEvent<Produced>;
            event.preventDefault();
            setProduced(detail);
            if (detail.topic === topic || query.onlyWaiting) search.restart();
        }
        addEventListener("produced", show);
        return () => removeEventListener("produced", show);
    });
    useLayoutEffect(() => setProduced(undefined), [topic, from, at, filter]);

    function apply({ from, filter, partition, offset, when, end }: Values) {
        const until = end && from !== "live" ? String(timeIn(end, query.until)) : "";
        setParameters({
            from,
            filter,
            partition,
            until,
            record: "",
            at: from === "time" && when ? String(timeIn(when, query.at)) : from === "offset" ? offset : "",
        });
    }

    function submit(values: Values) {
        apply(values);
        search.restart();
    }

    /** Takes what the fields show, even if the user has not searched for it yet. */
    function act(action: (selection: Selection) => void) {
        if (!form.current!.reportValidity()) return;
        apply(valuesOf(form.current!));
        withSelection(action);
    }

    const save = (file: FileFormat) => act((selection) => saveRecords(topic, selection, file, formats, decoders));
    const redrive = () => act((selection) => openDialog(<Redrive topic={topic} selection={selection} onCopied={() => afterRedrive.current()} />));

    // A redrive may outlast this rendering, and even the page.
    const afterRedrive = useRef(() => {});
    useLayoutEffect(() => {
        afterRedrive.current = () => {
            ticks.clear();
            if (query.onlyWaiting) search.restart();
        };
        return () => void (afterRedrive.current = () => {});
    });

    const { left, lack } = search;
    const list = { topic, records: search.records, decoders, empty: emptyText(query, search) };
    const more = left > 0 && !search.isAtLimit && (
        <div class="row end">
            <button onClick={search.resume}>Load more</button>
        </div>
    );
    const status = [
        search.isLive ? (search.isBusy ? "Live" : "Paused") : search.isBusy && "Searching…",
        count(search.records.length, search.isLatest ? "key" : "record"),
        search.isLatest && !until && search.beganAt && `as of ${time(search.beganAt).slice(0, -4)}`,
        until && left && "records whose timestamps are out of order may still follow",
        filter && search.bytesRead && `${bytes(search.bytesRead)} read`,
        left && `${count(left, "offset")} to go`,
        search.skipped && `${count(search.skipped, "offset")} skipped to keep up`,
        search.dropped && `${count(search.dropped, "older record")} dropped`,
        saving.read && `${count(saving.read, "record")} downloaded`,
    ];
    return (
        <>
            <form
                ref={form}
                class={`fields query ${optional}`}
                onSubmit={submitting(submit)}
                onChange={(event) => event.target instanceof HTMLSelectElement && apply(valuesOf(event.currentTarget))}
            >
                <Field label="Show" name="from" options={origins} initial={from} />
                {from === "offset" && <Field label="Offset" name="offset" type="number" min={0} initial={parameter("at")} />}
                {from === "time" && <Field label={zone()} name="when" type="datetime-local" step="1" initial={at ? fieldText(at) : ""} />}
                {from !== "live" && <Field label="Until" name="end" type="datetime-local" step="1" initial={until ? fieldText(until) : ""} />}
                <Field label="Partition" name="partition" type="number" min={0} placeholder="All" initial={parameter("partition")} />
                <Field label="Filter" name="filter" type="search" placeholder="Any text, key=order-17 or .total>100" initial={filter} />
                <button>Search</button>
                <button type="button" class="unfold" aria-expanded={showsOptions} onClick={() => setWantsOptions(!showsOptions)}>
                    Options
                </button>
            </form>
            {search.meaning && (
                <p class="muted meaning">
                    <b>Read as</b> {visible(search.meaning)}
                </p>
            )}
            <div class="row">
                <p class="muted" role="status" aria-busy={search.isBusy}>
                    {status.filter(Boolean).join(" · ")}
                </p>
                {(search.isBusy || search.isLive) && (
                    <button onClick={search.isBusy ? search.stop : search.resume}>{search.isBusy ? "Pause" : "Resume"}</button>
                )}
                {(isCompacted || search.isLatest) && (
                    <button onClick={() => setParameters({ from: search.isLatest ? "" : "latest", at: "", record: "" })}>
                        {search.isLatest ? "Show all records" : "Show each key's latest value"}
                    </button>
                )}
                <div class={`row ${saving.read === undefined ? optional : ""}`}>
                    <Opens onlyReads dialog={<Formats topic={topic} onSave={setFormats} />}>
                        Formats
                    </Opens>
                    {saving.read === undefined ? (
                        !search.isLatest && (
                            <>
                                <button onClick={() => save(json)}>Download JSON</button>
                                <button onClick={() => save(csv)}>Download CSV</button>
                            </>
                        )
                    ) : (
                        <button onClick={saving.stop}>Stop the download</button>
                    )}
                </div>
            </div>
            <Notice tone="bad">{search.error ?? saving.error}</Notice>
            <Notice tone="good">
                {produced && (
                    <>
                        Produced{" "}
                        <a href={href("topic", { topic: produced.topic, partition: `${produced.partition}`, from: "offset", at: `${produced.offset}` })}>
                            offset {produced.offset} of {produced.topic}-{produced.partition}
                        </a>
                        .
                    </>
                )}
            </Notice>
            <Notice tone="warn">{produced?.warnings.join(" ")}</Notice>
            <Notice tone="warn">
                {search.unreadable &&
                    `The filter has left out ${count(search.unreadable.records, "record")} whose fields it cannot read. ${visible(search.unreadable.example)}` +
                        (hasPastedSchema ? " A pasted schema serves only this page; filters use the registry." : "")}
            </Notice>
            <Notice tone="warn">{lack}</Notice>
            {search.isLatest && more}
            <Notice tone="warn">
                {search.isLatest &&
                    isCompacted &&
                    until !== undefined &&
                    "Compaction may have removed values of that time, so keys that were written again later can be missing."}
            </Notice>
            <Lines tone="warn" lines={search.notes ?? []} most={6} />
            <Gaps gaps={search.gaps} />
            <LinkedRecord topic={topic} records={search.records} decoders={decoders} isComplete={!search.isBusy && !search.error && !search.gaps.length} />
            {holdsDeadLetters(topic) ? (
                <DeadLetters topic={topic} records={search.records} ticks={ticks} onRedrive={redrive}>
                    {(state) => <RecordTable {...list} state={state} />}
                </DeadLetters>
            ) : (
                <RecordTable {...list} />
            )}
            {!search.isLatest && more}
            <details>
                <summary>How to write a filter</summary>
                <dl class="examples">
                    {Object.entries(examples).map(([example, meaning]) => (
                        <>
                            <dt>
                                <code>{example}</code>
                            </dt>
                            <dd>{meaning}</dd>
                        </>
                    ))}
                </dl>
            </details>
        </>
    );
}
