// What the name of a topic and the headers of a record say about a dead letter.
import { asInteger, detect } from "../formats/decode";
import { visible } from "../page/words";
import type { KafkaRecord } from "./search";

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
