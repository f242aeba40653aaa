import { toChildArray, type ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Figure, Loaded } from "./api";
import { href, page, parameter, setParameters } from "./route";
import { session } from "./session";
import { number, visible, visibleName } from "./words";

export interface Parent {
    children?: ComponentChildren;
}

type Toned = Parent & { tone?: "good" | "warn" | "bad" };

export const Badge = ({ tone, children }: Toned) => <span class={`badge ${tone ?? ""}`}>{children}</span>;

/** Says which of several clusters a page or a dialog is about. */
export const ClusterBadge = () => (session().clusterName ? <span class="badge cluster">{session().clusterName}</span> : null);

export const Notice = ({ tone, children }: Toned) =>
    toChildArray(children).some(Boolean) ? (
        <p class={`notice ${tone ?? ""}`} role={tone === "bad" ? "alert" : "status"}>
            {children}
        </p>
    ) : null;

/** A notice with one line for each item. */
export const Lines = ({ tone, lines, most = Infinity, children }: Toned & { lines: string[]; most?: number }) =>
    lines.length ? (
        <div class={`notice lines ${tone ?? ""}`} role={tone === "bad" ? "alert" : "status"}>
            {children}
            {lines.slice(0, most).map((line) => (
                <p>{visible(line)}</p>
            ))}
            {lines.length > most && <p>And {lines.length - most} more.</p>}
        </div>
    ) : null;

export const Gaps = ({ gaps = [] }: { gaps?: string[] }) => <Lines tone="warn" lines={gaps} most={6} />;

export const figure = (value: Figure, format = number) => (value === null ? <span class="muted">unknown</span> : format(value));

/** A count of things that are wrong, which stands out unless it is zero. */
export const alarm = (value: number, tone: "warn" | "bad") => <span class={value ? `alarm ${tone}` : undefined}>{number(value)}</span>;

/** Lets a long name wrap after its dots. */
export const wrapping = (name: string) => name.split(/(?<=\.)/).flatMap((part) => [part, <wbr />]);

export const link = (kind: "topic" | "group" | "subject", name: string) => <a href={href(kind, { [kind]: name })}>{visibleName(name) || "(no name)"}</a>;

/** Takes the focus, so that keyboards and screen readers start at the new page. */
export function Heading({ title, note, children }: Parent & { title: string; note?: string | null }) {
    const heading = useRef<HTMLHeadingElement>(null);
    useLayoutEffect(() => {
        document.title = [session()?.clusterName, visible(title), "Barnabas"].filter(Boolean).join(" · ");
        heading.current!.focus();
    }, [title]);
    return (
        <div class="row">
            <h1 ref={heading} tabIndex={-1}>
                {visible(title)}
            </h1>
            {note && <p class="muted note">{note}</p>}
            <div class="row">{children}</div>
        </div>
    );
}

export const Outdated = ({ error }: Pick<Loaded<unknown>, "error">) => <Notice tone="bad">{error && `What you see may be out of date. ${error}`}</Notice>;

/** Shows a failed refresh and the gaps of the data first, unless the page has problems to report before them. */
export function Await<T extends object>({ resource: { data, error }, children }: { resource: Loaded<T>; children: (data: T) => ComponentChildren }) {
    return (
        <>
            {data ? !("problems" in data) && <Outdated error={error} /> : <Notice tone="bad">{error}</Notice>}
            {data && "gaps" in data && !("problems" in data) && (
                <Lines tone="warn" lines={data.gaps as string[]} most={6}>
                    <p>
                        <strong>Some figures are unknown or out of date.</strong> The <a href="#/cluster">state of the cluster</a> says what is wrong.
                    </p>
                </Lines>
            )}
            {data
                ? children(data)
                : !error && (
                      <p class="empty" aria-busy="true">
                          Loading…
                      </p>
                  )}
        </>
    );
}

export const Facts = ({ facts }: { facts: Record<string, ComponentChildren> }) => (
    <dl class="card facts">
        {Object.entries(facts).map(([name, value]) => (
            <div>
                <dt>{name}</dt>
                <dd>{value}</dd>
            </div>
        ))}
    </dl>
);

/** Leaves out the tabs whose content is false. The children share the line of the tabs. */
export function Tabs({ query = {}, tabs, children }: Parent & { query?: Record<string, string>; tabs: Record<string, ComponentChildren> }) {
    const names = Object.keys(tabs).filter((name) => tabs[name] !== false);
    const open = names.find((name) => name.toLowerCase() === parameter("tab")) ?? names[0];
    return (
        <>
            <div class="tabs">
                {children}
                <nav aria-label="Sections">
                    {names.map((name) => (
                        <a href={href(page(), { ...query, tab: name.toLowerCase() })} aria-current={name === open ? "page" : undefined}>
                            {name}
                        </a>
                    ))}
                </nav>
            </div>
            <div class="stack" key={open}>
                {tabs[open]}
            </div>
        </>
    );
}

export const Search = ({ label }: { label: string }) => (
    <input
        type="search"
        aria-label={label}
        placeholder={label}
        aria-keyshortcuts="/"
        value={parameter("q")}
        onInput={(event) => setParameters({ q: event.currentTarget.value })}
    />
);

/** A word with * or ? also matches as a pattern for the whole text. */
function matcherOf(word: string) {
    const source = word
        .replace(/[\\^$.+()[\]{}|]/g, "\\$&")
        .replaceAll("?", ".")
        .replace(/\*+/g, ".*");
    const pattern = /[*?]/.test(word) && new RegExp(`^${source}$`);
    return (text: string) => text.includes(word) || (pattern && pattern.test(text));
}

/** The rows that contain every word in the search box. */
export function searched<T>(rows: T[], textOf: (row: T) => string) {
    const matchers = parameter("q").toLowerCase().split(" ").map(matcherOf);
    return rows.filter((row) => matchers.every((matches) => matches(textOf(row).toLowerCase())));
}

/** Stands for a lag that does not exist, which is neither zero nor unknown. */
export const NoCommits = () => (
    <span class="muted" title="No offsets are committed">
        –
    </span>
);
