import { change, url } from "../page/api";
import { Dialog, Field, Opens } from "../page/forms";
import { Await, Facts, Heading, link, Notice, Tabs } from "../page/layout";
import { useAnswer, useResource } from "../page/live";
import { leavePage, parameter } from "../page/route";
import { count } from "../page/words";
import { Check, Register } from "./draft";
import { Policy } from "./policy";
import { types, versionPath, type Schema, type Version } from "./schema";
import { Changes, Deletion, VersionView } from "./version";

type Setting = { value: string | null; isOwn: boolean };

interface Description {
    versions: Version[];
    level: Setting;
    mode: Setting;
    alias: string | null;
    topic: string | null;
}

function Delete({ subject, versions, isPermanent }: { subject: string; versions: number; isPermanent: boolean }) {
    async function remove() {
        await change("DELETE", url("subject", { subject }), { isPermanent });
        if (isPermanent) leavePage("subject", subject);
    }
    return (
        <Dialog
            title={`Delete ${subject}${isPermanent ? " permanently" : ""}?`}
            action="Delete"
            isDangerous
            isReady={({ name }) => !isPermanent || name === subject}
            submit={remove}
        >
            <Deletion what={count(versions, "version")} isPermanent={isPermanent} />
            {isPermanent && <Field label="Type the subject's name to confirm" name="name" />}
        </Dialog>
    );
}

export function Subject() {
    const subject = parameter("subject");
    const resource = useResource<Description>(url("subject", { subject }));
    const versions = resource.data?.versions ?? [],
        live = versions.filter((version) => !version.isDeleted),
        newest = live.at(-1) ?? versions.at(-1);
    const latest = useAnswer<Schema>(newest && versionPath(subject, newest.version));
    return (
        <>
            <Heading title={subject}>
                {newest && (
                    <>
                        <Opens style="quiet" dialog={<Delete subject={subject} versions={live.length || versions.length} isPermanent={!live.length} />}>
                            {live.length ? "Delete subject" : "Delete subject permanently"}
                        </Opens>
                        {latest.data && (
                            <Opens style="primary" dialog={<Register subject={subject} from={latest.data} />}>
                                Register a version
                            </Opens>
                        )}
                    </>
                )}
            </Heading>
            <Await resource={resource}>
                {({ level, mode, alias, topic }) =>
                    newest && (
                        <>
                            <Notice tone="warn">{!live.length && "This subject is deleted. Records that use its schemas can still be decoded."}</Notice>
                            {alias && (
                                <Notice tone="warn">
                                    This name is an alias. The versions that you see, register and delete here are those of {link("subject", alias)}.
                                </Notice>
                            )}
                            <Facts
                                facts={{
                                    Type: latest.data ? (types[latest.data.type] ?? latest.data.type) : "…",
                                    Versions: live.length,
                                    Compatibility: <Policy kind="level" subject={subject} {...level} />,
                                    Mode: <Policy kind="mode" subject={subject} {...mode} />,
                                    Topic: topic === null ? "–" : link("topic", topic),
                                }}
                            />
                            <Tabs
                                query={{ subject }}
                                tabs={{
                                    Schema: <VersionView subject={subject} versions={versions} newest={newest} />,
                                    Changes: <Changes subject={subject} versions={versions} newest={newest} />,
                                    Check: <Check subject={subject} level={level.value} from={latest.data} />,
                                }}
                            />
                        </>
                    )
                }
            </Await>
        </>
    );
}
