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
    if (!isExplained) throw new Unanswered(`The node answered with status ${response.status}. Its log says why.`);
    const { error, plan } = await response.json().catch(unreachable);
    if (plan) throw new PlanChanged(error, plan);
    return refused(response.status, error);
}

/** What an action would do now, as the node has computed it. */
export interface Plan<Details = unknown> {
    summary: string;
    stakes: Record<string, number>;
    notes: string[];
    warnings: string[];
    refusal: string | null;
    /** What the user has to type first. */
    word: string | null;
    details: Details;
}

export class PlanChanged extends Error {
    plan: Plan;
    constructor(message: string, plan: Plan) {
        super(message);
        this.plan = plan;
    }
}

/** The console has not said what became of a request. */
export class Unanswered extends Error {}

export function unreachable(cause?: unknown): never {
    throw new Unanswered("This node cannot be reached.", { cause });
}

export class Forbidden extends Error {}

export function refused(status: number, message: string): never {
    if (status === 401) dispatchEvent(new CustomEvent("signedout", { detail: message }));
    throw status === 403 ? new Forbidden(message) : new Error(message);
}

export const call = async <T>(method: string, path: string, body?: unknown, signal?: AbortSignal): Promise<T> =>
    (await send(method, path, body, signal)).json().catch(unreachable);

export const loaded = <T>(answer: Promise<T>): Promise<Loaded<T>> =>
    answer.then(
        (data) => ({ data }),
        (failure) => ({ error: messageOf(failure) }),
    );

/** Makes a change, and reloads the page's data at once and again when all brokers have heard of it. */
export async function change<T>(method: string, path: string, body?: unknown) {
    try {
        return await call<T>(method, path, body);
    } catch (failure) {
        if (!(failure instanceof Unanswered)) throw failure;
        throw new Error(`The outcome is unknown: the change may have been made. Check that before you repeat it. ${failure.message}`);
    } finally {
        for (const delay of [0, settlingMs]) setTimeout(() => dispatchEvent(new Event("changed")), delay);
    }
}
