import { useEffect, useState } from "preact/hooks";

/** A figure that the cluster could not tell is null. */
export type Figure = number | null;

export interface Loaded<T> {
    data?: T;
    error?: string;
}

const settlingMs = 1000;

export const url = (path: string, query: Record<string, string>) => `${path}?${new URLSearchParams(query)}`;

export const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

export async function call<T>(method: string, path: string, body?: unknown, signal?: AbortSignal): Promise<T> {
    const response = await fetch(`api/${path}`, { method, signal, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) }).catch(
        (cause) => {
            throw new Error("This node cannot be reached.", { cause });
        },
    );
    if (response.ok) return response.json();
    if (response.status === 401 && path !== "session") dispatchEvent(new Event("signedout"));
    const isExplained = response.headers.get("Content-Type")?.includes("json");
    throw new Error(isExplained ? (await response.json()).error : `The node answered with status ${response.status}. Its log says why.`);
}

/** Makes a change, and reloads the page's data at once and again when all brokers have heard of it. */
export async function change<T>(method: string, path: string, body?: unknown) {
    const answer = await call<T>(method, path, body);
    for (const delay of [0, settlingMs]) setTimeout(() => dispatchEvent(new Event("changed")), delay);
    return answer;
}

/** Keeps a resource fresh while the tab is visible. After a failure the last data stays, beside the error. */
export function useResource<T>(path: string, intervalMs = 5000): Loaded<T> {
    const [state, setState] = useState<Loaded<T> & { path?: string }>({});
    useEffect(() => {
        const stop = new AbortController();
        let timer = 0,
            latest = 0;
        async function load() {
            clearTimeout(timer);
            const turn = ++latest;
            const result = await call<T>("GET", path, undefined, stop.signal).then(
                (data) => ({ data }),
                (error) => ({ error: messageOf(error) }),
            );
            if (stop.signal.aborted || turn !== latest) return;
            setState((old) => ({ path, data: old.path === path ? old.data : undefined, ...result }));
            timer = window.setTimeout(reload, intervalMs);
        }
        function reload() {
            if (!document.hidden && !stop.signal.aborted) load();
        }
        for (const event of ["changed", "visibilitychange"]) addEventListener(event, reload, { signal: stop.signal });
        load();
        return () => stop.abort();
    }, [path]);
    return state.path === path ? state : {};
}
