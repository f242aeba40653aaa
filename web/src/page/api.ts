/** A figure that the cluster could not tell is null. */
export type Figure = number | null;

export interface Loaded<T> {
    data?: T;
    error?: string;
}

const settlingMs = 1000;

export const url = (path: string, query: Record<string, string>) => `${path}?${new URLSearchParams(query)}`;

export const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

/** Returns the node's response if it is a success. */
export async function send(method: string, path: string, body?: unknown, signal?: AbortSignal, accept = "application/json") {
    const headers = { "Content-Type": "application/json", Accept: accept };
    // Without no-store, tabs that ask for the same path wait for each other at the browser's cache.
    const response = await fetch(`api/${path}`, { method, signal, headers, cache: "no-store", body: JSON.stringify(body) }).catch(unreachable);
    if (response.ok) return response;
    const isExplained = response.headers.get("Content-Type")?.includes("json");
    return refused(response.status, isExplained ? (await response.json()).error : `The node answered with status ${response.status}. Its log says why.`);
}

export function unreachable(cause?: unknown): never {
    throw new Error("This node cannot be reached.", { cause });
}

export class Forbidden extends Error {}

export function refused(status: number, message: string): never {
    if (status === 401) dispatchEvent(new Event("signedout"));
    throw status === 403 ? new Forbidden(message) : new Error(message);
}

export const call = async <T>(method: string, path: string, body?: unknown, signal?: AbortSignal): Promise<T> =>
    (await send(method, path, body, signal)).json();

export const loaded = <T>(answer: Promise<T>): Promise<Loaded<T>> =>
    answer.then(
        (data) => ({ data }),
        (failure) => ({ error: messageOf(failure) }),
    );

/** Makes a change, and reloads the page's data at once and again when all brokers have heard of it. */
export async function change<T>(method: string, path: string, body?: unknown) {
    const answer = await call<T>(method, path, body);
    for (const delay of [0, settlingMs]) setTimeout(() => dispatchEvent(new Event("changed")), delay);
    return answer;
}
