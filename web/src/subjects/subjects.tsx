import { Opens } from "../page/forms";
import { Await, Badge, Facts, figure, Heading, link, Notice, Search, searched } from "../page/layout";
import { useAnswer, useResource } from "../page/live";
import { parameter, setParameters } from "../page/route";
import { session } from "../page/session";
import { Table, type Column } from "../page/table";
import { number } from "../page/words";
import { Register } from "./draft";
import { Policy } from "./policy";
import { types, type SchemaType } from "./schema";

interface Entry {
    name: string;
    isDeleted: boolean;
}

interface Listed {
    subjects: Entry[];
    level: string | null;
    mode: string | null;
}

interface Latest {
    subject: string;
    version: number;
    id: number;
    type: SchemaType;
}

function SubjectTable({ rows, stamp }: { rows: Entry[]; stamp: number }) {
    const { data, error } = useAnswer<Latest[]>("subjects/latest", stamp);
    const latest = new Map(data?.map((version) => [version.subject, version]));
    const column = (title: string, style: string, value: (version: Latest) => string | number): Column<Entry> => ({
        title,
        style,
        order: ({ name }) => (latest.has(name) ? value(latest.get(name)!) : ""),
        cell: ({ name, isDeleted }) => (isDeleted ? "–" : latest.has(name) ? value(latest.get(name)!) : error ? figure(null) : "…"),
    });
    return (
        <>
            <Notice tone="warn">{error && `The latest versions are unknown. ${error}`}</Notice>
            <Table<Entry>
                label="Subjects"
                keyOf={(row) => row.name}
                rows={rows}
                sort="Subject"
                empty="All subjects are deleted."
                columns={[
                    {
                        title: "Subject",
                        style: "prose",
                        order: (row) => row.name,
                        cell: (row) => (
                            <>
                                {link("subject", row.name)} {row.isDeleted && <Badge>Deleted</Badge>}
                            </>
                        ),
                    },
                    column("Type", "minor", ({ type }) => types[type] ?? type),
                    column("Latest version", "number", ({ version }) => version),
                    column("Schema id", "number minor", ({ id }) => id),
                ]}
            />
        </>
    );
}

/** A node serves the registry on the console's own port. */
const Welcome = () => (
    <div class="card stack padded welcome">
        <h2>{session().user ? "No schemas that you may see" : "No schemas yet"}</h2>
        <p class="muted">
            Serializers for Avro, Protobuf and JSON Schema register theirs with the first record. You can also paste one under Register a schema.
        </p>
        {session().node !== null && (
            <>
                <p>Give your clients the address of this registry:</p>
                <pre>schema.registry.url={location.origin}</pre>
            </>
        )}
    </div>
);

const NoRegistry = () => (
    <>
        <Heading title="Schemas" />
        <Notice>
            {session().node === null ? (
                <>
                    This console knows no schema registry. To see one, start it with <code>--schema-registry URL</code>.
                </>
            ) : (
                <>
                    This node has no schema registry. Open the console of a broker on which <code>barnabas.schema.registry.enable</code> is true.
                </>
            )}
        </Notice>
    </>
);

export const Subjects = () => (session().hasRegistry ? <AllSubjects /> : <NoRegistry />);

const liveCount = (subjects: Entry[]) => subjects.filter((subject) => !subject.isDeleted).length;

function AllSubjects() {
    const showsDeleted = !!parameter("deleted");
    return (
        <>
            <Heading title="Schemas">
                <Opens style="primary" dialog={<Register />}>
                    Register a schema
                </Opens>
            </Heading>
            <Await resource={useResource<Listed>("subjects")}>
                {({ subjects, level, mode }) => (
                    <>
                        <Facts
                            facts={{
                                Subjects: number(liveCount(subjects)),
                                Compatibility: <Policy kind="level" subject={null} value={level} isOwn />,
                                Mode: <Policy kind="mode" subject={null} value={mode} isOwn />,
                            }}
                        />
                        {subjects.length ? (
                            <>
                                <div class="row">
                                    <Search label="Search subjects" />
                                    <label class="row">
                                        <input type="checkbox" checked={showsDeleted} onChange={() => setParameters({ deleted: showsDeleted ? "" : "1" })} />
                                        Show deleted subjects
                                    </label>
                                </div>
                                <SubjectTable
                                    rows={searched(
                                        subjects.filter((row) => showsDeleted || !row.isDeleted),
                                        (row) => row.name,
                                    )}
                                    stamp={liveCount(subjects)}
                                />
                            </>
                        ) : (
                            <Welcome />
                        )}
                    </>
                )}
            </Await>
        </>
    );
}

/** The subjects that are named after a topic: with -key, -value or a record's name, which has no dash. */
export const TopicSubjects = ({ topic }: { topic: string }) => (
    <Await resource={useResource<Listed>("subjects")}>
        {({ subjects }) => {
            const rows = subjects.filter(({ name, isDeleted }) => !isDeleted && name.startsWith(topic) && name.lastIndexOf("-") === topic.length);
            return (
                <>
                    {rows.length ? (
                        <SubjectTable rows={rows} stamp={rows.length} />
                    ) : (
                        <p class="card empty">No subject is named after this topic, as {topic}-value would be.</p>
                    )}
                    <div class="row end">
                        <Opens dialog={<Register name={`${topic}-value`} />}>Register a schema</Opens>
                    </div>
                </>
            );
        }}
    </Await>
);
