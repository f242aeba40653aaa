import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { call, change, url, type Figure } from "./api";
import { Dialog, Field, staysOpen, type Values } from "./forms";
import { Notice } from "./layout";
import { inWords, withoutUnit } from "./units";
import { count } from "./words";

interface Stake {
    keepsLess: boolean;
    topics: number;
    records: Figure;
}

interface Props {
    kind: "topic" | "broker";
    /** The topic or the broker, unless the field "scope" names another. */
    target: string;
    name: string;
    /** Otherwise the field "value" has the new value. */
    isUnset?: boolean;
    children: (values: Values) => ComponentChildren;
}

function loss(kind: Props["kind"], { records, topics }: Stake) {
    const where = kind === "broker" ? ` in ${count(topics, "topic")}` : "";
    if (records === null) return `How many records are at stake${where} is unknown, because a leader does not report its offsets or its size.`;
    if (records === 0) return "No record is at stake right now.";
    return `About ${count(records, "record")}${where} can be deleted at the next cleanup. Only a backup can bring them back.`;
}

/** Sets or unsets a setting. If that keeps less data, it says how many records are at stake, and asks first. */
export function ChangeSetting({ kind, target, name, isUnset, children }: Props) {
    const [asked, setAsked] = useState<{ about: Values; warning: string }>();
    const word = kind === "topic" ? target : "keep less";
    // A confirmation holds only for the value that it was asked about.
    const warningFor = ({ value, scope }: Values) => asked && asked.about.value === value && asked.about.scope === scope && asked.warning;

    async function submit(values: Values) {
        const query = { [kind]: values.scope ?? target },
            value = isUnset ? null : withoutUnit(name, values.value);
        if (!warningFor(values)) {
            const stake = await call<Stake>("POST", url(`${kind}/config/preview`, query), { [name]: value });
            if (stake.keepsLess) {
                const words = inWords(name, value);
                setAsked({ about: values, warning: `This keeps less data${words && `: only ${words}`}. ${loss(kind, stake)}` });
                return staysOpen;
            }
        }
        await change("PUT", url(`${kind}/config`, query), { [name]: value });
    }

    return (
        <Dialog
            title={isUnset ? `Unset ${name}?` : `Set ${name}`}
            action={isUnset ? "Unset" : "Save"}
            isDangerous={!!asked}
            isReady={(values) => !warningFor(values) || values.confirmation === word}
            submit={submit}
        >
            {(values: Values) => (
                <>
                    {children(values)}
                    {warningFor(values) && (
                        <>
                            <Notice tone="bad">{warningFor(values)}</Notice>
                            <Field label={`Type ${kind === "topic" ? "the topic's name" : `“${word}”`} to confirm`} name="confirmation" />
                        </>
                    )}
                </>
            )}
        </Dialog>
    );
}
