import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { call, change, loaded, url, type Loaded } from "../page/api";
import { Dialog, Field, staysOpen, valuesOf, type Values } from "../page/forms";
import { Lines, Notice, type Parent } from "../page/layout";
import { href } from "../page/route";
import { session } from "../page/session";
import { visible } from "../page/words";
import { meaningOf, worded } from "./policy";
import { parseReferences, print, printReferences, types, type Schema } from "./schema";

interface Verdict {
    isCompatible: boolean;
    reasons: string[];
}

const draftOf = ({ schema, schemaType, references }: Values) => ({ schema, schemaType, references: parseReferences(references) });

interface Registered {
    version: number | null;
    latestVersion: number | null;
    isNew: boolean;
}

/** What the user has typed in each subject's Check tab, which outlasts a look at the other tabs. */
const drafts = new Map<string, Values>();
addEventListener("newuser", () => drafts.clear());

const draftKey = (subject: string) => JSON.stringify([session().user, subject]);

function whyUnregistered({ version, latestVersion }: Registered) {
    const known = `Nothing was registered. The subject already has this schema${version ? ` as version ${version}` : ""}`;
    if (version === latestVersion) return `${known}, which is the latest.`;
    return `${known}, and version ${latestVersion} stays the latest. To go back to it, delete the later versions.`;
}

const DraftFields = ({ from, typed, children }: Parent & { from?: Schema; typed?: Values }) => (
    <>
        <div class="fields draft">
            {children}
            <Field label="Type" name="schemaType" options={types} initial={typed?.schemaType ?? from?.type} />
        </div>
        <Field label="Schema" name="schema" rows={11} initial={typed?.schema ?? (from && print(from))} required />
        <Field
            label="References"
            name="references"
            rows={2}
            initial={typed?.references ?? (from && printReferences(from.references))}
            hint="Optional. One a line, as name = subject version: shop.Address = address 1"
        />
    </>
);

/** Starts from the draft of the Check tab, or else from the latest version. */
export function Register({ subject, name, from }: { subject?: string; name?: string; from?: Schema }) {
    const [known, setKnown] = useState<Registered>();
    const [typed] = useState(subject === undefined ? undefined : drafts.get(draftKey(subject)));
    async function register(values: Values) {
        const query = { subject: subject ?? values.subject.trim() };
        const registered = await change<Registered>("POST", url("subject", query), draftOf(values));
        if (!registered.isNew) {
            setKnown(registered);
            return staysOpen;
        }
        drafts.delete(draftKey(query.subject));
        location.hash = href("subject", query);
    }
    return (
        <Dialog
            title={subject ? `Register a version of ${subject}` : "Register a schema"}
            action="Register"
            submit={register}
            onValues={() => setKnown(undefined)}
        >
            <Notice tone="warn">{known && whyUnregistered(known)}</Notice>
            <DraftFields from={from} typed={typed}>
                {!subject && <Field label="Subject" name="subject" initial={name} placeholder="A topic's name with -value or -key" required />}
            </DraftFields>
        </Dialog>
    );
}

function Outcome({ verdict: { isCompatible, reasons }, level }: { verdict: Verdict; level: string | null }) {
    if (!isCompatible)
        return (
            <Lines tone="bad" lines={reasons.length ? reasons : ["The registry gives no reason."]}>
                <strong>Not compatible</strong>
            </Lines>
        );
    return level === "NONE" ? (
        <Notice tone="warn">The schema is valid. It was not compared with any version, because the subject's compatibility is None.</Notice>
    ) : (
        <Notice tone="good">Compatible. The schema has not been registered.</Notice>
    );
}

export function Check({ subject, level, from }: { subject: string; level: string | null; from?: Schema }) {
    const [{ data, error }, setResult] = useState<Loaded<Verdict>>({});
    const latest = useRef(0);
    // A version that is registered meanwhile must not replace what the user has typed.
    const start = useRef(from),
        isTouched = useRef(false);
    const [typed] = useState(drafts.get(draftKey(subject)));
    if (from && !isTouched.current) start.current = from;

    const form = useRef<HTMLFormElement>(null);
    useLayoutEffect(() => void ((data || error) && form.current!.lastElementChild!.scrollIntoView({ block: "nearest" })), [data, error]);

    /** A verdict is only about the text that was sent. */
    function forget() {
        isTouched.current = true;
        drafts.set(draftKey(subject), valuesOf(form.current!));
        setResult({});
        return ++latest.current;
    }

    async function check(event: Event) {
        event.preventDefault();
        const turn = forget();
        const ask = async (values: Values) => call<Verdict>("POST", url("subject/check", { subject }), draftOf(values));
        const result = await loaded(ask(valuesOf(event.currentTarget as HTMLFormElement)));
        if (turn === latest.current) setResult(result);
    }

    return (
        <form class="card stack padded" ref={form} onInput={forget} onSubmit={check}>
            <DraftFields from={start.current} typed={typed} />
            <div class="row">
                <p class="muted">{level && `${worded(level)}: ${meaningOf(level) ?? ""}`}</p>
                <button class="primary">Check compatibility</button>
            </div>
            <Notice tone="bad">{error && visible(error)}</Notice>
            {data && <Outcome verdict={data} level={level} />}
        </form>
    );
}
