import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { fromBase64 } from "../formats/bytes";
import { type Decoders } from "../formats/decode";
import { indent } from "../formats/json";
import { loaded, type Loaded } from "../page/api";
import { Dialog } from "../page/forms";
import { Await, Badge, Notice } from "../page/layout";
import { href, useStayOnBack } from "../page/route";
import { session } from "../page/session";
import { Table, text } from "../page/table";
import { offsetAt, time } from "../page/time";
import { bytes, visible } from "../page/words";
import { coloured, isJson } from "./colours";
import { failureOf, headerText, lacksCopy, originOf } from "./deadletters";
import { download } from "./download";
import { HexDump } from "./hex";
import { Produce } from "./produce";
import { read } from "./reading";
import { wholeOf, type KafkaRecord, type Part, type SchemaReading } from "./search";

const stepOfKey: Partial<Record<string, number>> = { ArrowLeft: -1, ArrowRight: 1 };

const linkTo = (topic: string, { partition, offset }: KafkaRecord) =>
    new URL(href("topic", { topic, partition: `${partition}`, from: "offset", at: `${offset}`, record: `${offset}` }), location.origin + location.pathname)
        .href;

/** Resolves to a sentence about the outcome. */
const copyText = (what: string, text: string) =>
    navigator.clipboard.writeText(text).then(
        () => `Copied the ${what}.`,
        () => "The browser does not allow copying.",
    );

/** Steps through the records that the list had when the dialog opened. */
export function RecordDetail({ topic, records, first, decoders }: { topic: string; records: KafkaRecord[]; first: KafkaRecord; decoders: Decoders }) {
    const [at, setAt] = useState(() => records.indexOf(first));
    const preview = records[at];
    const [fetched, setFetched] = useState<Loaded<KafkaRecord> & { of?: KafkaRecord }>({});
    const whole: Loaded<KafkaRecord> = !preview.whole ? { data: preview } : fetched.of === preview ? fetched : {};
    const [isResending, setResending] = useState(false);
    useStayOnBack();
    useLayoutEffect(() => {
        const closed = new AbortController();
        loaded(wholeOf(topic, preview, closed.signal)).then((news) => closed.signal.aborted || setFetched({ ...news, of: preview }));
        return () => closed.abort();
    }, [preview]);
    useLayoutEffect(() => {
        function stepByKey(event: KeyboardEvent) {
            const by = stepOfKey[event.key],
                focus = event.target as Element;
            // A wide table or hex dump needs these keys to scroll.
            const scrolls = focus.matches("pre, .table") && focus.scrollWidth > focus.clientWidth;
            if (!by || isResending || scrolls || event.altKey || event.ctrlKey || event.metaKey || event.shiftKey) return;
            setAt((from) => (records[from + by] ? from + by : from));
        }
        addEventListener("keydown", stepByKey);
        return () => removeEventListener("keydown", stepByKey);
    }, [isResending]);
    const [copied, setCopied] = useState<{ of: KafkaRecord; outcome: string }>();
    const copyLink = async () => setCopied({ of: preview, outcome: await copyText("link", linkTo(topic, preview)) });

    // A disabled button would lose the focus at the end of the list.
    const step = (name: string, key: string, to: number) => (
        <button type="button" aria-keyshortcuts={key} aria-disabled={!records[to]} onClick={() => records[to] && setAt(to)}>
            {name}
        </button>
    );
    if (isResending) return <Produce topic={topic} original={whole.data} />;
    return (
        <Dialog title={`Partition ${preview.partition}, offset ${preview.offset}`}>
            <div class="row">
                <p class="muted">
                    {time(preview.timestamp)} {offsetAt(preview.timestamp)}
                </p>
                <div class="row steps">
                    {step("Previous", "ArrowLeft", at - 1)}
                    {step("Next", "ArrowRight", at + 1)}
                    <button type="button" onClick={copyLink}>
                        Copy link
                    </button>
                    {!session().isReadOnly && !lacksCopy(preview) && (
                        <button type="button" disabled={!whole.data} onClick={() => setResending(true)}>
                            Send again
                        </button>
                    )}
                </div>
            </div>
            <Notice>{copied?.of === preview && copied.outcome}</Notice>
            <Await resource={whole}>
                {(record) => (
                    <>
                        <Notice tone="warn">
                            {record.transaction && `Consumers with read_committed do not see this record: it is ${record.transaction}.`}
                        </Notice>
                        <Notice tone="warn">{failureOf(record)?.full}</Notice>
                        {lacksCopy(record) && (
                            <Notice>
                                This dead letter has no copy of the failed record. <a href={href("topic", originOf(record))}>Open the original</a> to send it
                                again.
                            </Notice>
                        )}
                        <Section key={`key ${at}`} title="Key" part="key" topic={topic} record={record} decoders={decoders} />
                        <Section key={`value ${at}`} title="Value" part="value" topic={topic} record={record} decoders={decoders} />
                        {record.headers.length > 0 && (
                            <Table<KafkaRecord["headers"][number]>
                                label="Headers"
                                rows={record.headers}
                                columns={[text("Header", (row) => row.key, "prose"), text("Value", (row) => headerText(row) ?? "null", "prose multiline")]}
                            />
                        )}
                    </>
                )}
            </Await>
        </Dialog>
    );
}

function Section({ title, part, topic, record, decoders }: { title: string; part: Part; topic: string; record: KafkaRecord; decoders: Decoders }) {
    const [outcome, setOutcome] = useState("");
    const { text, exact, format, fault, schema, message } = useMemo(() => read(record, part, decoders, topic), [record]);
    const raw = useMemo(() => fromBase64(record[part] ?? ""), [record]);
    if (text === null)
        return (
            <p>
                <b>{title}</b> <span class="muted">null</span>
            </p>
        );
    const copy = () => copyText(part, exact ?? text).then(setOutcome);
    return (
        <>
            <div class="row">
                <p>
                    <b>{title}</b>{" "}
                    <Badge>
                        {format} · {bytes(raw.length)}
                    </Badge>
                </p>
                <button type="button" aria-label={`Copy ${part}`} onClick={copy}>
                    Copy
                </button>
                <button
                    type="button"
                    aria-label={`Download ${part}`}
                    onClick={() => download(`${topic}-${record.partition}-${record.offset}-${part}.bin`, raw)}
                >
                    Download
                </button>
            </div>
            <Origin schema={schema?.type ? schema : undefined} message={message} />
            <Notice tone="warn">{fault && visible(fault)}</Notice>
            {format === "Hex" ? <HexDump bytes={raw} /> : <pre tabIndex={0}>{coloured(isJson(format) ? indent(text) : text, format)}</pre>}
            <Notice>{outcome}</Notice>
        </>
    );
}

function Origin({ schema, message }: { schema?: SchemaReading; message?: string | null }) {
    const { subject, version, id, guid } = schema ?? {};
    const facts = Object.entries({
        Subject: subject && <a href={href("subject", { subject, version: `${version}` })}>{visible(subject)}</a>,
        Version: version,
        Id: id,
        GUID: guid,
        Message: message,
    }).filter(([, value]) => value);
    return facts.length ? (
        <dl class="origin">
            {facts.map(([name, value]) => (
                <div>
                    <dt>{name}</dt>
                    <dd>{value}</dd>
                </div>
            ))}
        </dl>
    ) : null;
}
