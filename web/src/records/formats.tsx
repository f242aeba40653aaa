import { decoderOf, formatNames, hasSchema, type Format } from "../formats/decode";
import { call, url } from "../page/api";
import { Dialog, Field, type Values } from "../page/forms";
import { storageKey } from "../page/session";
import type { PastedSchema } from "./search";

type Choice = Record<"key" | "value", Format>;

export const savedFormats = (topic: string): Choice =>
    JSON.parse(localStorage.getItem(storageKey(`formats/${topic}`)) ?? "null") ?? { key: { name: "Detect" }, value: { name: "Detect" } };

const pasted = (format: Format): PastedSchema | undefined =>
    hasSchema(format) ? { type: format.name, text: format.schema?.trim() ?? "", message: format.message || undefined } : undefined;

/** The fields of a query that make the node decode the chosen formats. */
export const pastedSchemas = ({ key, value }: Choice) => ({ pastedKeySchema: pasted(key), pastedValueSchema: pasted(value) });

export function Formats({ topic, onSave }: { topic: string; onSave: (choice: Choice) => void }) {
    const saved = savedFormats(topic);

    async function save(values: Values) {
        const read = (part: string) => ({
            name: values[part],
            schema: values[`${part}Schema`],
            message: values[`${part}Message`],
            encoding: values[`${part}Encoding`],
        });
        const choice = { key: read("key"), value: read("value") };
        // Throws if an encoding is unknown.
        Object.values(choice).forEach(decoderOf);
        // A search of no offsets only checks the schemas.
        if (Object.values(choice).some(hasSchema)) await call("POST", url("records/search", { topic }), { ...pastedSchemas(choice), rest: [] });
        localStorage.setItem(storageKey(`formats/${topic}`), JSON.stringify(choice));
        onSave(choice);
    }

    const fields = (title: string, part: keyof Choice, name: string) => (
        <>
            <Field label={`${title} format`} name={part} options={formatNames} initial={saved[part].name} />
            {name === "Text" && (
                <Field
                    label={`${title} encoding`}
                    name={`${part}Encoding`}
                    initial={saved[part].encoding}
                    placeholder="utf-8"
                    hint="Such as latin1, euc-kr, shift_jis, gbk or utf-16le."
                />
            )}
            {hasSchema({ name }) && (
                <Field
                    label={`${title} schema`}
                    name={`${part}Schema`}
                    rows={7}
                    initial={saved[part].schema}
                    hint={`Paste the ${name === "Avro" ? ".avsc" : ".proto"} file that the producer uses.`}
                    required
                />
            )}
            {name === "Protobuf" && (
                <Field
                    label={`${title} message`}
                    name={`${part}Message`}
                    initial={saved[part].message}
                    placeholder="The first in the schema"
                    hint="For records that do not say which message they are."
                />
            )}
        </>
    );
    return (
        <Dialog title="Formats" action="Save" submit={save}>
            {(values: Values) => (
                <>
                    <p class="muted">This browser remembers them for {topic}. Records with a registered schema need none of this.</p>
                    {fields("Key", "key", values.key)}
                    {fields("Value", "value", values.value)}
                </>
            )}
        </Dialog>
    );
}
