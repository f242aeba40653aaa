import { useMemo, useState } from "preact/hooks";
import { change, messageOf, url } from "../page/api";
import { Dialog, Opens } from "../page/forms";
import { Await, Badge, Notice } from "../page/layout";
import { useAnswer } from "../page/live";
import { leavePage, parameter, setParameters } from "../page/route";
import { Table, text, type Column } from "../page/table";
import { count, visible } from "../page/words";
import { diff, folded } from "./diff";
import { linesOf, Listing } from "./listing";
import { print, printJson, printReferences, versionHref, versionPath, type Reference, type Schema, type Version } from "./schema";

interface Props {
    subject: string;
    versions: Version[];
    /** The latest version that is not deleted, if there is one. */
    newest: Version;
}

type Referrer = Omit<Reference, "name">;

const chosen = (name: string, versions: Version[]) => versions.find(({ version }) => `${version}` === parameter(name));

/** Keeps its choice in the address, as the parameter of that name. */
const Choice = ({ label, name, versions, value }: { label: string; name: string; versions: Version[]; value: Version }) => (
    <select aria-label={label} value={value.version} onChange={(event) => setParameters({ [name]: event.currentTarget.value })}>
        {versions.toReversed().map(({ version, isDeleted }) => (
            <option key={version} value={version}>
                {`Version ${version}${isDeleted ? " (deleted)" : ""}`}
            </option>
        ))}
    </select>
);

export const Deletion = ({ what, isPermanent }: { what: string; isPermanent: boolean }) =>
    isPermanent ? (
        <p>This removes {what} for good. Records that were written with such a schema can no longer be decoded, unless another subject has the same one.</p>
    ) : (
        <p>
            This hides {what} from look-ups and compatibility checks. Records that were written with such a schema can still be decoded. You can delete it
            permanently afterwards.
        </p>
    );

function Delete({ subject, version: { version, isDeleted }, isLast }: { subject: string; version: Version; isLast: boolean }) {
    async function remove() {
        await change("DELETE", url("subject", { subject, version: `${version}` }), { isPermanent: isDeleted });
        if (isDeleted && isLast) leavePage("subject", subject);
        else setParameters({ version: isDeleted ? "" : `${version}` });
    }
    return (
        <Dialog title={`Delete version ${version}${isDeleted ? " permanently" : ""}?`} action="Delete" isDangerous submit={remove}>
            <Deletion what={`version ${version} of ${visible(subject)}`} isPermanent={isDeleted} />
        </Dialog>
    );
}

const target: Column<Referrer>[] = [
    { title: "Subject", style: "prose", cell: ({ subject, version }) => <a href={versionHref(subject, version)}>{visible(subject)}</a> },
    { title: "Version", style: "number", cell: ({ version }) => version },
];

const Referrers = ({ subject, version }: Referrer) => (
    <Await resource={useAnswer<{ referrers: Referrer[]; unlisted: number }>(url("subject/referrers", { subject, version: `${version}` }))}>
        {({ referrers, unlisted }) =>
            referrers.length + unlisted > 0 && (
                <>
                    <h2>Used by</h2>
                    {referrers.length > 0 && <Table label="Used by" rows={referrers} columns={target} />}
                    {unlisted > 0 && <p class="muted">Not listed: {count(unlisted, "schema")}.</p>}
                </>
            )
        }
    </Await>
);

/** What belongs to a schema besides its text and its references. */
const extrasOf = ({ metadata, ruleSet }: Schema) =>
    Object.entries({ Metadata: metadata, Rules: ruleSet }).flatMap(([title, value]) => (value ? [[title, printJson(JSON.stringify(value))]] : []));

function Copy({ text }: { text: string }) {
    const [result, setResult] = useState("");
    const copy = async () => navigator.clipboard.writeText(text);
    return (
        <>
            <span class="muted" role="status">
                {result}
            </span>
            <button
                onClick={() =>
                    copy()
                        .then(() => "Copied", messageOf)
                        .then(setResult)
                }
            >
                Copy
            </button>
        </>
    );
}

function Text({ schema }: { schema: Schema }) {
    const lines = useMemo(() => linesOf(print(schema)), [schema]);
    return (
        <>
            <Listing label="Schema" lines={lines} />
            {extrasOf(schema).map(([title, json]) => (
                <>
                    <h2>{title}</h2>
                    <Listing label={title} lines={linesOf(json)} />
                </>
            ))}
            {schema.references.length > 0 && (
                <>
                    <h2>Refers to</h2>
                    <Table<Reference> label="Refers to" rows={schema.references} columns={[text("Name", (row) => row.name, "prose"), ...target]} />
                </>
            )}
        </>
    );
}

export function VersionView({ subject, versions, newest }: Props) {
    const shown = chosen("version", versions) ?? newest;
    const resource = useAnswer<Schema>(versionPath(subject, shown.version)),
        { data } = resource;
    return (
        <>
            <Notice tone="warn">
                {parameter("version") &&
                    !chosen("version", versions) &&
                    `There is no version ${visible(parameter("version"))}. This is version ${shown.version}.`}
            </Notice>
            <div class="row">
                <Choice label="Version" name="version" versions={versions} value={shown} />
                {shown.isDeleted ? <Badge tone="warn">Deleted</Badge> : shown === newest && <Badge tone="good">Latest</Badge>}
                <p class="muted">
                    {data && (
                        <>
                            Id <code>{data.id}</code>
                        </>
                    )}
                    {data?.guid && (
                        <span class="minor">
                            {" "}
                            · GUID <code>{data.guid}</code>
                        </span>
                    )}
                </p>
                {data && <Copy key={shown.version} text={print(data)} />}
                <Opens style="danger" dialog={<Delete subject={subject} version={shown} isLast={versions.length === 1} />}>
                    {shown.isDeleted ? "Delete version permanently" : "Delete version"}
                </Opens>
            </div>
            <Await resource={resource}>
                {(schema) => (
                    <>
                        <Text schema={schema} />
                        <Referrers subject={subject} version={shown.version} />
                    </>
                )}
            </Await>
        </>
    );
}

const partsOf = (schema: Schema): Record<string, string> => ({ References: printReferences(schema.references), ...Object.fromEntries(extrasOf(schema)) });

/** Two versions can differ in nothing but their references, metadata or rules, so those that differ follow the text. */
function wholeText(schema: Schema, other: Schema) {
    const differing = Object.entries(partsOf(schema)).filter(([title, text]) => text && text !== partsOf(other)[title]);
    return [print(schema), ...differing.map(([title, text]) => `// ${title}\n${text}`)].join("\n\n");
}

function Difference({ before, after }: { before: Schema; after: Schema }) {
    const lines = useMemo(() => diff(wholeText(before, after), wholeText(after, before)), [before, after]);
    const [added, removed] = ["added", "removed"].map((change) => lines.filter((line) => line.change === change).length);
    if (!added && !removed) return <p class="card empty">There is no difference.</p>;
    return (
        <>
            <p class="muted">
                {count(added, "line")} added, {removed} removed
            </p>
            <Listing label="Changes" lines={folded(lines)} />
        </>
    );
}

export function Changes({ subject, versions, newest }: Props) {
    const to = chosen("to", versions) ?? newest;
    const earlier = versions.filter(({ version }) => version < to.version);
    const from = chosen("from", versions) ?? earlier.findLast((version) => !version.isDeleted) ?? earlier.at(-1) ?? to;
    const before = useAnswer<Schema>(versionPath(subject, from.version)),
        after = useAnswer<Schema>(versionPath(subject, to.version));
    if (versions.length < 2) return <p class="card empty">There is only one version so far.</p>;
    return (
        <>
            <div class="row">
                <span>From</span>
                <Choice label="From" name="from" versions={versions} value={from} />
                <span>to</span>
                <Choice label="To" name="to" versions={versions} value={to} />
            </div>
            <Await resource={before}>{(before) => <Await resource={after}>{(after) => <Difference before={before} after={after} />}</Await>}</Await>
        </>
    );
}
