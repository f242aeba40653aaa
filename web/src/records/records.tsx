import { useMemo, useState } from "preact/hooks";
import { decoderOf, type Decoders } from "../formats/decode";
import { Field, Opens, optionalNumber, submitting, valuesOf, type Values } from "../page/forms";
import { Badge, Gaps, Notice } from "../page/layout";
import { parameter, setParameters } from "../page/route";
import { amount, minor, Table, text } from "../page/table";
import { bytes, count, time } from "../page/words";
import { coloured } from "./colours";
import { failureOf } from "./deadletters";
import { downloadCsv, downloadJson } from "./download";
import { Formats, savedFormats } from "./formats";
import { RecordDetail } from "./record";
import { offsetsIn, useSearch, type KafkaRecord } from "./search";

const origins = { newest: "Newest first", oldest: "Oldest first", offset: "From an offset", time: "From a time", live: "Live tail" };

const examples = {
    '"timed out"': "The key, the value or a header contains this text. Case matters.",
    "key=order-17": "The key is exactly this.",
    "value:refund": "The value contains this.",
    "header.source=web": "A header has this value.",
    ".total>100 .customer.country!=DE": "Fields of a JSON value. All conditions must hold.",
};

const previewLength = 200;

export function Records({ topic }: { topic: string }) {
    const from = parameter("from") || "newest",
        at = optionalNumber(parameter("at")),
        filter = parameter("filter");
    const search = useSearch(topic, { from, at, filter, partition: optionalNumber(parameter("partition")) });
    const [formats, setFormats] = useState(() => savedFormats(topic));
    const decoders = useMemo(() => ({ key: decoderOf(formats.key), value: decoderOf(formats.value) }), [formats]);

    function apply({ from, filter, partition, offset, when }: Values) {
        setParameters({ from, filter, partition, at: from === "time" && when ? String(+new Date(when)) : from === "offset" ? offset : "" });
    }

    function submit(values: Values) {
        apply(values);
        search.restart();
    }

    const left = offsetsIn(search.rest);
    const status = [
        search.isLive ? (search.isBusy ? "Live" : "Paused") : search.isBusy && "Searching…",
        count(search.records.length, "record"),
        filter && search.bytesRead && `${bytes(search.bytesRead)} read`,
        left && `${count(left, "offset")} to go`,
        search.skipped && `${count(search.skipped, "offset")} skipped to keep up`,
    ];
    return (
        <>
            <form
                class="fields"
                onSubmit={submitting(submit)}
                onChange={(event) => event.target instanceof HTMLSelectElement && apply(valuesOf(event.currentTarget))}
            >
                <Field label="Show" name="from" options={origins} initial={from} />
                {from === "offset" && <Field label="Offset" name="offset" type="number" min={0} initial={parameter("at")} />}
                {from === "time" && <Field label="Local time" name="when" type="datetime-local" step="1" initial={at ? time(at).slice(0, -4) : ""} />}
                <Field label="Partition" name="partition" type="number" min={0} placeholder="All" initial={parameter("partition")} />
                <Field label="Filter" name="filter" type="search" placeholder="Any text, key=order-17 or .total>100" initial={filter} />
                <button>Search</button>
            </form>
            <div class="row">
                <p class="muted" role="status" aria-busy={search.isBusy}>
                    {status.filter(Boolean).join(" · ")}
                </p>
                {(search.isBusy || search.isLive) && (
                    <button onClick={search.isBusy ? search.stop : search.resume}>{search.isBusy ? "Pause" : "Resume"}</button>
                )}
                <div class="row">
                    <Opens dialog={<Formats topic={topic} onSave={setFormats} />}>Formats</Opens>
                    <button onClick={() => downloadJson(topic, search.records, decoders)}>Download JSON</button>
                    <button onClick={() => downloadCsv(topic, search.records, decoders)}>Download CSV</button>
                </div>
            </div>
            <Notice tone="bad">{search.error}</Notice>
            <Gaps gaps={search.gaps} />
            <RecordTable
                topic={topic}
                records={search.records}
                decoders={decoders}
                empty={
                    search.isBusy || left || search.error || search.gaps.length
                        ? "Nothing so far."
                        : filter
                          ? "No record matches the filter."
                          : "There are no records here."
                }
            />
            {left > 0 && (
                <div class="row end">
                    <button onClick={search.resume}>Load more</button>
                </div>
            )}
            <details>
                <summary>How to write a filter</summary>
                <dl>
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

function RecordTable({ topic, records, decoders, empty }: { topic: string; records: KafkaRecord[]; decoders: Decoders; empty: string }) {
    function preview(record: KafkaRecord, part: keyof Decoders) {
        const { text, format, fault } = decoders[part](record[part]);
        if (text === null) return <span class="muted">null</span>;
        return (
            <>
                {format === "Hex" && <Badge tone={fault ? "warn" : undefined}>hex</Badge>} <code>{coloured(text.slice(0, previewLength), format)}</code>
            </>
        );
    }

    const rows = useMemo(
        () =>
            records.map((record) => ({
                ...record,
                failure: failureOf(record)?.brief.slice(0, previewLength),
                shownKey: preview(record, "key"),
                shownValue: preview(record, "value"),
            })),
        [records, decoders],
    );
    return (
        <Table<(typeof rows)[number]>
            label="Records"
            keyOf={(row) => `${row.partition}@${row.offset}`}
            rows={rows}
            empty={empty}
            showsAll
            columns={[
                { title: "Time", style: "minor", cell: (row) => <time>{time(row.timestamp)}</time> },
                minor(amount("Partition", (row) => row.partition)),
                {
                    title: "Offset",
                    style: "number",
                    cell: (row) => (
                        <Opens
                            style="whole-row"
                            label={`Open offset ${row.offset} of partition ${row.partition}`}
                            dialog={<RecordDetail topic={topic} record={row} decoders={decoders} />}
                        >
                            {row.offset}
                        </Opens>
                    ),
                },
                { title: "Key", style: "short", cell: (row) => row.shownKey },
                {
                    title: "Value",
                    style: "long",
                    cell: (row) => (
                        <>
                            {row.transaction && <Badge tone="warn">{row.transaction}</Badge>} {row.shownValue}
                        </>
                    ),
                },
                ...(rows.some((row) => row.failure) ? [text<(typeof rows)[number]>("Failure", (row) => row.failure ?? "", "prose wide minor")] : []),
            ]}
        />
    );
}
