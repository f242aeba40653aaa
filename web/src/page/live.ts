import { useLayoutEffect, useState } from "preact/hooks";
import { call, Forbidden, messageOf, refused, send, unreachable, type Loaded } from "./api";

/** A browser opens six connections to a host, for all its tabs together. Two stay free for other calls. */
const mostStreams = 4;

const eventStream = "text/event-stream",
    retryMs = 3000,
    rarelyMs = 30_000,
    longestSilenceMs = 45_000;

/** Each call that is forbidden adds a line to a broker's audit log. */
const backoffAfter = (failure: unknown) => (failure instanceof Forbidden ? rarelyMs : retryMs);

/** Runs `use` with one of the browser's places for a stream, or without if other tabs hold them all. */
const withPlace = (use: (hasPlace: boolean) => Promise<void>, place = 0): Promise<unknown> =>
    navigator.locks && place < mostStreams
        ? navigator.locks.request(`stream-${place}`, { ifAvailable: true }, (lock) => (lock ? use(true) : withPlace(use, place + 1)))
        : use(false);

/** EventSource can neither send a body nor tell why it was refused. */
async function readEvents<T>(response: Response, receive: (data: T) => void) {
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = "", type = ""; ;) {
        const watchdog = setTimeout(() => reader.cancel(), longestSilenceMs);
        const { value } = await reader
            .read()
            .catch(unreachable)
            .finally(() => clearTimeout(watchdog));
        const lines = (value ?? unreachable()).split("\n");
        lines[0] = rest + lines[0];
        rest = lines.pop()!;
        for (const line of lines) {
            if (line.startsWith("event: ")) type = line.slice("event: ".length);
            if (!line.startsWith("data: ")) continue;
            const data = JSON.parse(line.slice("data: ".length));
            if (type === "error") refused(data.status, data.error);
            receive(data);
        }
    }
}

/** Reports the answers to a call until the signal ends it: from a stream if there is a place for one, and otherwise by asking again. */
export async function follow<T>(path: string, signal: AbortSignal, report: (news: Loaded<T>) => void, body?: () => unknown) {
    const tell = (news: Loaded<T>) => signal.aborted || report(news);
    while (!signal.aborted) {
        let delayMs = retryMs;
        await withPlace(async (hasPlace) => {
            const response = await send(body ? "POST" : "GET", path, body?.(), signal, hasPlace ? eventStream : undefined);
            if (response.headers.get("Content-Type")?.startsWith(eventStream)) await readEvents<T>(response, (data) => tell({ data }));
            else tell({ data: await response.json() });
        }).catch((failure) => {
            delayMs = backoffAfter(failure);
            tell({ error: messageOf(failure) });
        });
        await new Promise((resume) => setTimeout(resume, delayMs));
    }
}

/** Keeps a resource fresh while the tab is visible. After a failure the last data stays, beside the error. */
export function useResource<T>(path: string): Loaded<T> {
    const [state, setState] = useState<Loaded<T> & { path?: string }>({});
    useLayoutEffect(() => {
        const mounted = new AbortController();
        let running = new AbortController();
        function restart() {
            running.abort();
            running = new AbortController();
            if (!document.hidden)
                follow<T>(path, running.signal, (news) => setState((old) => ({ path, data: old.path === path ? old.data : undefined, ...news })));
        }
        for (const event of ["changed", "visibilitychange"]) addEventListener(event, restart, { signal: mounted.signal });
        restart();
        return () => [mounted, running].forEach((controller) => controller.abort());
    }, [path]);
    return state.path === path ? state : {};
}

/** For what is costly or rarely changes: asks twice a minute, after a change from this tab, and when the stamp differs. Waits while there is no path. */
export function useAnswer<T>(path: string | undefined, stamp?: unknown): Loaded<T> {
    const [state, setState] = useState<Loaded<T> & { path?: string }>({});
    useLayoutEffect(() => {
        if (!path) return;
        const mounted = new AbortController();
        let latest = 0,
            timer: ReturnType<typeof setTimeout> | undefined;
        async function ask() {
            const turn = ++latest;
            clearTimeout(timer);
            if (document.hidden || mounted.signal.aborted) return;
            const { news, delayMs } = await call<T>("GET", path!, undefined, mounted.signal).then(
                (data) => ({ news: { data }, delayMs: rarelyMs }),
                (failure) => ({ news: { error: messageOf(failure) }, delayMs: backoffAfter(failure) }),
            );
            if (turn !== latest || mounted.signal.aborted) return;
            setState((old) => ({ path, data: old.path === path ? old.data : undefined, ...news }));
            timer = setTimeout(ask, delayMs);
        }
        for (const event of ["changed", "visibilitychange"]) addEventListener(event, ask, { signal: mounted.signal });
        ask();
        return () => mounted.abort();
    }, [path, stamp]);
    return state.path === path ? state : {};
}
