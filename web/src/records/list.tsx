import { useMemo } from "preact/hooks";
import { fromHex, toPrintable } from "../formats/bytes";
import { detect, type Decoders } from "../formats/decode";
import { Opens } from "../page/forms";
import { Badge } from "../page/layout";
import { amount, minor, Table, text, usePhone, type Column } from "../page/table";
import { Offset, time } from "../page/time";
import { visible } from "../page/words";
import { coloured } from "./colours";
import { failureOf } from "./deadletters";
import { read } from "./reading";
import { RecordDetail } from "./record";
import type { KafkaRecord, Part } from "./search";

const previewLength = 200,
    previewHeaders = 4,
    hexBeforeText = 8;

function preview(topic: string, record: KafkaRecord, part: Part, decoders: Decoders) {
    const { text, format, fault, schema, message } = read(record, part, decoders, topic);
    if (text === null) return <span class="muted">null</span>;
    if (format === "Hex") {
        const printable = toPrintable(fromHex(text.slice(0, 3 * previewLength)));
        const hasText = /[^·]{3}/.test(printable) && printable.length > hexBeforeText;
        return (
            <>
                <Badge tone={fault ? "warn" : undefined}>hex</Badge>{" "}
                <code>
                    {text.slice(0, hasText ? 3 * hexBeforeText : previewLength)}
                    {hasText && <span class="string">… {printable}</span>}
                </code>
            </>
        );
    }
    const label = (schema?.json || message || format === "Long") && [message?.split(".").pop() ?? format, schema?.version && `v${schema.version}`];
    return (
        <>
            {label && <Badge>{label.filter(Boolean).join(" ")}</Badge>} <code>{coloured(text.slice(0, previewLength), format)}</code>
        </>
    );
}

const previewOfHeaders = ({ headers }: KafkaRecord) =>
    headers.slice(0, previewHeaders).map(({ key, value }) => (
        <>
            <span class="muted">{visible(key.slice(0, previewLength))}=</span>
            {visible(detect(value?.slice(0, previewLength) ?? null, { isCut: (value?.length ?? 0) > previewLength }).text ?? "null")}{" "}
        </>
    ));

const rowOf = (topic: string, record: KafkaRecord, decoders: Decoders) => ({
    record,
    failure: failureOf(record)?.brief.slice(0, previewLength),
    key: preview(topic, record, "key", decoders),
    value: preview(topic, record, "value", decoders),
    headers: previewOfHeaders(record),
    headerCount: record.whole?.headers ?? record.headers.length,
});

type Row = ReturnType<typeof rowOf>;

interface Props {
    topic: string;
    records: KafkaRecord[];
    decoders: Decoders;
    empty: string;
    /** The first column of a list of dead letters. */
    state?: Column<Row>;
}

export function RecordTable({ topic, records, decoders, empty, state }: Props) {
    // Each record is decoded once, however many pages follow it.
    const decoded = useMemo(() => new WeakMap<KafkaRecord, Row>(), [decoders]);
    const rows = records.map((record) => decoded.get(record) ?? decoded.set(record, rowOf(topic, record, decoders)).get(record)!);
    const hasFailures = rows.some((row) => row.failure);
    const headers: Column<Row> = {
        title: "Headers",
        style: "short minor",
        // The failure sums a dead letter's headers up.
        cell: (row) =>
            !row.headerCount ? (
                <span class="muted">–</span>
            ) : hasFailures ? (
                row.headerCount
            ) : (
                <>
                    {row.headerCount > 1 && <Badge>{row.headerCount}</Badge>} <code>{row.headers}</code>
                </>
            ),
    };
    const value = ({ record, value }: Row) => (
        <>
            {record.transaction && <Badge tone="warn">{record.transaction}</Badge>} {value}
        </>
    );
    const stacked = (row: Row) => (
        <>
            <div>{row.key}</div>
            <div>{value(row)}</div>
        </>
    );
    const content: Column<Row>[] = usePhone()
        ? [{ title: "Key and value", style: "stacked", cell: stacked }]
        : [
              { title: "Key", style: "short", cell: (row) => row.key },
              { title: "Value", style: "long", cell: value },
          ];
    return (
        <Table<Row>
            label="Records"
            keyOf={({ record }) => `${record.partition}@${record.offset}`}
            rows={rows}
            empty={empty}
            showsAll
            columns={[
                ...(state ? [state] : []),
                {
                    title: "Time",
                    style: "minor",
                    cell: ({ record }) => (
                        <time>
                            {time(record.timestamp)}
                            <Offset at={record.timestamp} />
                        </time>
                    ),
                },
                minor(amount("Partition", ({ record }) => record.partition)),
                {
                    title: "Offset",
                    style: "number",
                    cell: ({ record }) => (
                        <Opens
                            onlyReads
                            style="whole-row"
                            label={`Open offset ${record.offset} of partition ${record.partition}`}
                            dialog={<RecordDetail topic={topic} records={records} first={record} decoders={decoders} />}
                        >
                            {record.offset}
                        </Opens>
                    ),
                },
                ...content,
                ...(rows.some((row) => row.headerCount) ? [headers] : []),
                ...(hasFailures ? [text<Row>("Failure", (row) => row.failure ?? "", "prose wide minor")] : []),
            ]}
        />
    );
}
