import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { indent } from "../formats/json";
import { Report, type Action } from "../page/actions";
import { call, change, loaded, messageOf, url, type Loaded } from "../page/api";
import { Dialog, Field, type Values } from "../page/forms";
import { Notice } from "../page/layout";
import { session } from "../page/session";
import { visible } from "../page/words";
import { coloured } from "./colours";
import { isDeadLetter, resendTarget } from "./deadletters";
import { draftOf, isEdited, recordOf } from "./draft";
import { languageOf } from "./reading";
import type { KafkaRecord, Part, SchemaType } from "./search";
import { useWritten, type Written } from "./written";
import { ResendFields } from "./waiting";

/** The detail of the event "produced". A page that shows it cancels the event. */
export interface Produced {
    topic: string;
    partition: number;
    offset: number;
    warnings: string[];
}

interface Version {
    subject: string;
    version: number;
    id: number;
    type: SchemaType;
    schema: string;
    example: string | null;
}

const typingMs = 250;

/** The node's error names this choice if a check has stopped the record. */
const override = "Send without checking";

function useVersion(subject?: string, version?: string, message?: string, delayMs = typingMs) {
    const [found, setFound] = useState<Loaded<Version>>({});
    useLayoutEffect(() => {
        if (!subject) return setFound({});
        const outdated = new AbortController();
        const path = url("records/schema", { subject, ...(version && { version }), ...(message && { message }) });
        const ask = () => loaded(call<Version>("GET", path, undefined, outdated.signal)).then((news) => outdated.signal.aborted || setFound(news));
        const timer = setTimeout(ask, delayMs);
        return () => {
            clearTimeout(timer);
            outdated.abort();
        };
    }, [subject, version, message]);
    return found;
}

/** Produces a new record, or a copy of the original. */
export function Produce({ topic, original }: { topic: string; original?: KafkaRecord }) {
    const draft = useMemo(() => (original ? draftOf(original) : {}), [original]);
    const bySchema: Values = session().hasRegistry ? { schema: "By schema" } : {};
    const keyFormats = { text: "Text", hex: "Hex", ...bySchema },
        valueFormats = { text: "Text", json: "JSON", hex: "Hex", ...bySchema, null: "Tombstone" };
    const written = useWritten(original || !session().hasRegistry ? undefined : topic);
    function useFormat(part: Part) {
        const hasSubject = useVersion(original || !session().hasRegistry ? undefined : `${topic}-${part}`, "", "", 0).data;
        return written?.[part].types.length || (hasSubject && written && !written[part].isPlain) ? "schema" : draft[`${part}Format`];
    }
    const keyFormat = useFormat("key"),
        valueFormat = useFormat("value");
    const [wasRefused, setRefused] = useState(false);
    const destination = useRef<HTMLDivElement>(null);
    // The button that has led here is gone.
    useLayoutEffect(() => destination.current?.querySelector("input")?.focus(), []);

    async function send(values: Values, running: Action) {
        const target = values.topic?.trim() ?? topic;
        const record = { ...recordOf(values, original), checkSchemas: !values.unchecked, deadLetter: letterOf(values) };
        try {
            const place = await change<Produced>("POST", url("records", { topic: target, ...running.watched() }), record);
            const isShown = !dispatchEvent(new CustomEvent("produced", { detail: { ...place, topic: target }, cancelable: true }));
            if (!isShown) return new Report([`Produced offset ${place.offset} of ${target}-${place.partition}.`, ...place.warnings].join(" "));
        } catch (failure) {
            if (messageOf(failure).includes(override)) setRefused(true);
            throw failure;
        }
    }

    const letterOf = ({ counts, again }: Values) =>
        original && counts ? { topic, partition: original.partition, offset: original.offset, again: !!again } : undefined;

    function partition(values: Values) {
        // The original's producer may have had another partitioner than ours.
        const initial = original && ((values.topic ?? topic) === topic ? `${original.partition}` : "");
        return <Field label="Partition" name="partition" type="number" min={0} placeholder="By key" initial={initial} />;
    }

    return (
        <Dialog title={original ? `Send offset ${original.offset} again` : `Produce to ${topic}`} action={original ? "Send" : "Produce"} submit={send}>
            {(values: Values) => (
                <>
                    {original && (
                        <>
                            <p class="muted" role="status">
                                {summaryOf(draft, values)}
                            </p>
                            <div class="fields" ref={destination}>
                                <Field label="To the topic" name="topic" initial={resendTarget(topic, original)} required />
                                {partition(values)}
                            </div>
                            {isDeadLetter(topic, original) && <ResendFields counts={!!values.counts} />}
                        </>
                    )}
                    <div class="fields">
                        <Field label="Key" name="key" placeholder={original?.key === "" ? "Empty" : "None"} initial={draft.key} />
                        <Field label="Key format" name="keyFormat" options={keyFormats} initial={keyFormat} />
                        <Field label="Value format" name="valueFormat" options={valueFormats} initial={valueFormat} />
                        {!original && partition(values)}
                    </div>
                    {!original && valueFormat === "schema" && ["text", "json"].includes(values.valueFormat) && (
                        <Notice tone="warn">This topic has a schema. Its deserializers cannot read a value that is sent as plain text.</Notice>
                    )}
                    {values.keyFormat === "schema" && (
                        <SchemaFields title="Key" part="key" topic={topic} draft={draft} values={values} written={written?.key} />
                    )}
                    {values.valueFormat === "schema" && (
                        <SchemaFields title="Value" part="value" topic={topic} draft={draft} values={values} written={written?.value} />
                    )}
                    {values.valueFormat !== "null" && <Field label="Value" name="value" rows={6} initial={draft.value} />}
                    <Field
                        label="Headers"
                        name="headers"
                        rows={Math.min(Math.max(original?.headers.length ?? 0, 2), 6)}
                        hint="Optional. One name=value a line."
                        initial={draft.headers}
                    />
                    {wasRefused && (
                        <label class="row">
                            <input type="checkbox" name="unchecked" />
                            {override}
                        </label>
                    )}
                </>
            )}
        </Dialog>
    );
}

function summaryOf(draft: Values, values: Values) {
    const edited = (["key", "value", "headers"] as const).filter((part) => isEdited(draft, values, part));
    return edited.length
        ? `Edited: ${edited.join(", ")}. Everything else keeps its exact bytes.`
        : "The copy has the exact key, value and headers, and a new timestamp.";
}

interface SchemaProps {
    title: string;
    part: Part;
    topic: string;
    draft: Values;
    values: Values;
    written?: Written;
}

function SchemaFields({ title, part, topic, draft, values, written }: SchemaProps) {
    const types = written?.types ?? [];
    // With several types in the topic, the user has to choose.
    const shared = (field: "subject" | "message") => (types.every((type) => type[field] === types[0][field]) ? types[0]?.[field] : "");
    const [subject, version, message] = ["Subject", "Version", "Message"].map((name) => part + name);
    const { data, error } = useVersion(values[subject], values[version], values[message]);
    const fields = useRef<HTMLDivElement>(null),
        offered = useRef("");
    useLayoutEffect(() => {
        const field = fields.current!.closest("form")!.elements.namedItem(part) as HTMLInputElement;
        // An example replaces only an earlier one, never the user's text or a part of the original.
        if (!data?.example || part in draft || (field.value && field.value !== offered.current)) return;
        offered.current = part === "key" ? data.example : indent(data.example);
        field.value = offered.current;
    }, [data?.example]);
    return (
        <>
            <div class="fields" ref={fields}>
                <Field label={`${title} subject`} name={subject} initial={draft[subject] ?? shared("subject") ?? `${topic}-${part}`} required />
                <Field label={`${title} version`} name={version} type="number" min={1} placeholder="Latest" initial={draft[version]} />
                {(data ? data.type === "Protobuf" : !!draft[message]) && (
                    <Field
                        label={`${title} message`}
                        name={message}
                        placeholder={types.length ? "" : "The first"}
                        initial={draft[message] ?? shared("message")}
                    />
                )}
            </div>
            <Notice>
                {types.length > 1 &&
                    visible(
                        `The newest ${part}s have several types: ${types.map((type) => [type.subject, type.message].filter(Boolean).join(" ")).join(", ")}.`,
                    )}
            </Notice>
            <Notice tone="warn">{error}</Notice>
            {data && (
                <details class="schema">
                    <summary>
                        {languageOf(data.type)}, version {data.version}, id {data.id}
                    </summary>
                    <pre tabIndex={0}>{data.type === "Protobuf" ? visible(data.schema) : coloured(indent(data.schema), "JSON")}</pre>
                </details>
            )}
        </>
    );
}
