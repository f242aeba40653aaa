import { fromHex, fromText, toBase64 } from "../formats/bytes";
import { change, url } from "../page/api";
import { Dialog, Field, optionalNumber, type Values } from "../page/forms";
import { pairs } from "../page/words";

function encode(text: string, format = "text") {
    // Only checked: the text is sent as it was typed.
    if (format === "json") JSON.parse(text);
    return format === "null" ? null : toBase64(format === "hex" ? fromHex(text) : fromText(text));
}

export function Produce({ topic }: { topic: string }) {
    async function send(values: Values) {
        await change("POST", url("records", { topic }), {
            key: values.key ? encode(values.key, values.keyFormat) : null,
            value: encode(values.value, values.format),
            partition: optionalNumber(values.partition),
            headers: pairs(values.headers).map(([key, value]) => ({ key, value: encode(value) })),
        });
        dispatchEvent(new Event("produced"));
    }
    return (
        <Dialog title={`Produce to ${topic}`} action="Produce" submit={send}>
            {({ format }: Values) => (
                <>
                    <Field label="Key" name="key" placeholder="None" />
                    {format !== "null" && <Field label="Value" name="value" rows={6} />}
                    <div class="fields">
                        <Field label="Key format" name="keyFormat" options={{ text: "Text", hex: "Hex" }} />
                        <Field label="Value format" name="format" options={{ text: "Text", json: "JSON", hex: "Hex", null: "Null (a tombstone)" }} />
                        <Field label="Partition" name="partition" type="number" min={0} placeholder="By key" />
                    </div>
                    <Field label="Headers" name="headers" rows={2} hint="Optional. One name=value a line." />
                </>
            )}
        </Dialog>
    );
}
