import { render, type FunctionComponent } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { Access } from "./access/access";
import { Broker } from "./cluster/broker";
import { Cluster } from "./cluster/cluster";
import { ProblemCount } from "./cluster/problems";
import { Why } from "./cluster/why";
import { Group } from "./groups/group";
import { Groups } from "./groups/groups";
import { Actions, forgetResults } from "./page/actions";
import { call, messageOf } from "./page/api";
import { type Values } from "./page/forms";
import { Badge, ClusterBadge, Heading, Notice } from "./page/layout";
import { page, parameter } from "./page/route";
import { remember, type Session } from "./page/session";
import { restoreLink, SignIn } from "./page/signin";
import { chooseZone, zone } from "./page/time";
import { Subject } from "./subjects/subject";
import { Subjects } from "./subjects/subjects";
import { Topic } from "./topics/topic";
import { Topics } from "./topics/topics";

const pages = new Map<string, FunctionComponent>(
    Object.entries({
        topics: Topics,
        topic: Topic,
        groups: Groups,
        group: Group,
        subjects: Subjects,
        subject: Subject,
        access: Access,
        cluster: Cluster,
        broker: Broker,
        why: Why,
    }),
);

const sectionsOf = ({ hasHistory }: Session) => ["Topics", "Groups", "Schemas", "Access", "Cluster", ...(hasHistory === false ? [] : ["Why"])];

const pageOf = (section: string) => (section === "Schemas" ? "subjects" : section.toLowerCase());
const isOpen = (section: string) => pageOf(section).startsWith(page() === "broker" ? "cluster" : page());

function whereabouts({ user, node, cluster }: Session) {
    if (node === null) return [user, cluster].filter(Boolean).join(" on ");
    return user ? `${user} on node ${node}` : `Node ${node}`;
}

const ClusterMenu = ({ names, shown }: { names: string[]; shown: string }) => (
    <select
        aria-label="Shown cluster"
        autocomplete="off"
        value={shown}
        onChange={({ currentTarget: menu }) => {
            location.assign(`/clusters/${menu.value}/`);
            // The back button may restore this page as it is now.
            menu.value = shown;
        }}
    >
        {names.map((name) => (
            <option value={name}>{name}</option>
        ))}
    </select>
);

/** Gives each of several clusters a colour. Red is kept for production. */
function colourBy({ clusters, clusterName }: Session) {
    if (!clusterName) return;
    const hues = [215, 145, 280, 185, 50];
    const isProduction = /(?<![a-z]|(non|pre)[-_])(prod|production|prd|live)(?![a-z])/i.test(clusterName);
    document.body.style.setProperty("--cluster", isProduction ? "#b02222" : `hsl(${hues[clusters.indexOf(clusterName) % hues.length]} 70% 27%)`);
}

const NotFound = () => <Heading title="There is no such page" />;

function App() {
    const [session, setSession] = useState<Session>();
    const [error, setError] = useState("");
    const [, setHash] = useState(location.hash);
    const [shownZone, setZone] = useState<string>(zone);

    function ask(method: string, credentials?: Values) {
        setError("");
        call<Session>(method, "session", credentials)
            .then(remember)
            .then(
                (loaded) => {
                    forgetResults();
                    setSession(loaded);
                    setError(loaded.reason ?? "");
                },
                (failure) => setError(messageOf(failure)),
            );
    }

    useLayoutEffect(() => {
        addEventListener("hashchange", () => setHash(location.hash));
        addEventListener("signedout", (event) => {
            setSession((old) => old && { ...old, user: null, needsLogin: true });
            setError((event as CustomEvent<string>).detail);
        });
        ask("GET");
    }, []);
    useEffect(() => addEventListener("keydown", focusSearch), []);
    useLayoutEffect(() => session && colourBy(session), [session]);

    const Page = pages.get(page()) ?? NotFound;
    return (
        <>
            <header>
                <strong>
                    <img src="icon.svg" alt="" width="24" height="24" />
                    Barnabas
                    {session && <ClusterBadge />}
                </strong>
                {session?.needsLogin === false && (
                    <nav aria-label="Main">
                        {sectionsOf(session).map((name) => (
                            <a href={`#/${pageOf(name)}`} aria-current={isOpen(name) ? "page" : undefined}>
                                {name}
                            </a>
                        ))}
                    </nav>
                )}
                <div class="row">
                    {session?.needsLogin === false && page() !== "cluster" && <ProblemCount />}
                    {session?.isReadOnly && <Badge>Read-only</Badge>}
                    {session?.clusterName && <ClusterMenu names={session.clusters} shown={session.clusterName} />}
                    {session && <span class={session.user || session.node === null ? "muted" : "muted minor"}>{whereabouts(session)}</span>}
                    <select
                        aria-label="Time zone"
                        value={shownZone}
                        onChange={({ currentTarget: { value } }) => {
                            chooseZone(value);
                            setZone(value);
                        }}
                    >
                        <option>Local time</option>
                        <option>UTC</option>
                    </select>
                    {session?.user && <button onClick={() => ask("DELETE")}>Sign out</button>}
                </div>
            </header>
            <main>
                <Actions />
                {session?.needsLogin ? (
                    <SignIn session={session} error={error} onError={setError} onPassword={(credentials) => ask("POST", credentials)} />
                ) : (
                    <>
                        <Notice tone="bad">{error}</Notice>
                        {session && <Page key={`${shownZone} ${parameter(page())}`} />}
                    </>
                )}
            </main>
        </>
    );
}

function focusSearch(event: KeyboardEvent) {
    if (event.key !== "/" || (event.target as Element).closest("input, textarea, dialog")) return;
    event.preventDefault();
    document.querySelector<HTMLElement>("[type=search]")?.focus();
}

restoreLink();
render(<App />, document.body);
