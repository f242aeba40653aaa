import { useLayoutEffect, useState } from "preact/hooks";
import { asInteger, detect } from "../formats/decode";
import { Report, type Action } from "../page/actions";
import { call, change, messageOf, url, type Loaded } from "../page/api";
import { Dialog, Field, type Values } from "../page/forms";
import { Await, link, Notice } from "../page/layout";
import { amount, Table, text } from "../page/table";
import { count, visible } from "../page/words";
import { useChoice, type Place } from "./choice";
import type { KafkaRecord } from "./search";

interface Preview {
    target: string | null;
    ends: Record<number, number>;
    records: number;
    strays: number;
    old: number;
    repeated: number;
    withoutCopy: number;
    isCut: boolean;
    warnings: string[];
    kinds: { failure: string; topic: string; records: number }[];
}

export const holdsDeadLetters = (topic: string) => topic.endsWith(".dead-letter") || topic.startsWith("dlq.");

const isFromBroker = ({ headers }: KafkaRecord) => headers.some(({ key }) => key === "__dlq.errors.offset");

/** Whether redrives keep track of the record. */
export const isDeadLetter = (topic: string, record: KafkaRecord) => holdsDeadLetters(topic) || (isFromBroker(record) && topic !== originOf(record).topic);

/** A broker's dead letter that only says where the failed record is. */
export const lacksCopy = (record: KafkaRecord) =>
    isFromBroker(record) &&
    record.key === null &&
    record.value === null &&
    record.headers.every(({ key }) => key.startsWith("__dlq.errors.") || key === "barnabas-copy-omitted");

/** The query of the page that opens the record on which a broker has given up. */
export function originOf(record: KafkaRecord) {
    const [topic, partition, offset] = ["topic", "partition", "offset"].map(headerReader(record, "__dlq.errors."));
    return { topic, partition, from: "offset", at: offset, record: offset };
}

/** Where a copy of a record goes unless the user chooses. A dead letter has no use in its own topic. */
export function resendTarget(topic: string, record: KafkaRecord) {
    if (topic.endsWith(".dead-letter")) return topic.replace(/dead-letter$/, "redrive");
    return failureOf(record) || topic.startsWith("dlq.") ? "" : topic;
}

/** Spring writes these as big-endian numbers. */
const numericHeaders = /^kafka_(dlt-)?original-(offset|partition|timestamp)$|^retry_topic-attempts$/;

export function headerText({ key, value }: KafkaRecord["headers"][number], isCut = false) {
    const detected = detect(value, { isCut });
    return (detected.format === "Hex" && numericHeaders.test(key) ? asInteger(value) : detected).text;
}

const headerReader =
    ({ headers, whole }: KafkaRecord, prefix: string) =>
    (name: string) => {
        const found = headers.filter(({ key }) => key === prefix + name).pop();
        return found ? visible(headerText(found, !!whole) ?? "") : "?";
    };

/** Why a share group, a hosted consumer or Spring gave up on a record, by the headers that were added; undefined for other records. */
export function failureOf(record: KafkaRecord) {
    const has = (name: string) => record.headers.some(({ key }) => key === name);
    if (isFromBroker(record)) return queueFailure(record);
    if (has("barnabas-exception-type")) return handlerFailure(record);
    const prefix = ["kafka_dlt-", "kafka_"].find((prefix) => has(`${prefix}exception-fqcn`));
    return prefix ? springFailure(record, prefix, has(`${prefix}exception-cause-fqcn`)) : undefined;
}

function springFailure(record: KafkaRecord, prefix: string, hasCause: boolean) {
    const header = headerReader(record, prefix);
    // The outer exception only says that the listener failed.
    const type = header(hasCause ? "exception-cause-fqcn" : "exception-fqcn");
    const origin = `offset ${header("original-offset")} of ${header("original-topic")}-${header("original-partition")}`;
    return {
        brief: `${type.split(".").pop()}: ${header("exception-message")}`,
        full: `A listener could not handle ${origin}. ${type}: ${header("exception-message")}`,
    };
}

function queueFailure(record: KafkaRecord) {
    const header = headerReader(record, "__dlq.errors.");
    const origin = `offset ${header("offset")} of ${header("topic")}-${header("partition")}`;
    return {
        brief: header("message"),
        full: `${header("group")} gave up on ${origin} after delivery ${header("delivery.count")}. ${header("message")}`,
    };
}

function handlerFailure(record: KafkaRecord) {
    const header = headerReader(record, "barnabas-");
    const [type, message, attempts] = ["exception-type", "exception-message", "attempts"].map(header);
    const verb = header("reason") === "deserialization" ? "deserialize" : "handle";
    const origin = `offset ${header("original-offset")} of ${header("original-topic")}-${header("original-partition")}`;
    return {
        brief: `${type.split(".").pop()}: ${message}`,
        full: `${header("group")} could not ${verb} ${origin} in ${attempts} ${attempts === "1" ? "attempt" : "attempts"}. ${type}: ${message}`,
    };
}

const leftOut = ({ withoutCopy, warnings }: Preview) =>
    visible([...(withoutCopy ? [`This leaves out ${count(withoutCopy, "dead letter")} without a copy of the failed record.`] : []), ...warnings].join(" "));

export function Redrive({ topic, selected }: { topic: string; selected?: Place[] }) {
    const { choice, fields } = useChoice(selected);
    const [preview, setPreview] = useState<Loaded<Preview>>({});
    useLayoutEffect(() => {
        const closed = new AbortController();
        setPreview({});
        call<Preview>("POST", url("redrive/preview", { topic }), choice, closed.signal).then(
            (data) => setPreview({ data }),
            (failure) => closed.signal.aborted || setPreview({ error: messageOf(failure) }),
        );
        return () => closed.abort();
    }, [topic, choice.again]);

    async function run({ target }: Values, running: Action) {
        const { ends, records: total, isCut } = preview.data!;
        running.total = total;
        const { records, isStopped } = await change<{ records: number; isStopped: boolean }>("POST", url("redrive", { topic, ...running.watched() }), {
            target,
            ends,
            choice,
        });
        const copied = (
            <p role="status">
                {isStopped && "Cancelled."} Copied {count(records, "record")} to {link("topic", target)}. {(isCut || isStopped) && "More are waiting."}
            </p>
        );
        return new Report(copied, "Put the dead letters back");
    }

    return (
        <Dialog title="Put the dead letters back" action="Put back" isReady={() => !!preview.data?.records} submit={run}>
            <Await resource={preview}>
                {({ target, records, strays, old, repeated, isCut, kinds }) =>
                    records === 0 ? (
                        <Notice tone={isCut ? "warn" : "good"}>
                            {isCut ? "The search has found nothing in its time. Narrow it, or use barnabas redrive." : "No records are waiting to be put back."}
                        </Notice>
                    ) : (
                        <>
                            <p>
                                {count(records, "record")} will be copied, and will also stay in this topic.{" "}
                                {isCut && "More may be waiting: repeat this afterwards, or use barnabas redrive."}
                            </p>
                            <Notice tone="warn">{repeated > 0 && `This repeats ${count(repeated, "record")} from an earlier redrive.`}</Notice>
                            <Notice tone="warn">
                                {target && strays > 0 && `The headers of ${count(strays, "record")} do not name ${target}. All records go to the topic below.`}
                            </Notice>
                            <Notice tone="warn">
                                {old > 0 &&
                                    `An earlier redrive may have put back ${count(old, "record")} older than 7 days: its offsets expire after that time.`}
                            </Notice>
                            <Field label="Into the topic" name="target" initial={target ?? ""} required />
                            <Table<Preview["kinds"][number]>
                                label="Dead letters"
                                rows={kinds}
                                columns={[
                                    text("Failure", (kind) => kind.failure, "prose"),
                                    text("Named topic", (kind) => kind.topic, "prose"),
                                    amount("Records", (kind) => kind.records),
                                ]}
                            />
                        </>
                    )
                }
            </Await>
            <Notice tone="warn">{preview.data && leftOut(preview.data)}</Notice>
            {fields}
        </Dialog>
    );
}
