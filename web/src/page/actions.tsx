// An action belongs to the tab, not to its dialog. Once the dialog has closed, the action and its result appear above every page.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { call, loaded, url } from "./api";
import { number, visible } from "./words";

/** What an action has to say afterwards. With a title, the dialog stays open to show it. */
export class Report {
    content: ComponentChildren;
    title?: string;
    constructor(content: ComponentChildren, title?: string) {
        this.content = content;
        this.title = title;
    }
}

const pollMs = 500;

const actions = new Set<Action>();
const announce = () => dispatchEvent(new Event("actions"));

export class Action {
    /** The node knows the action by this number. All tabs of a session choose their own. */
    private id = `${crypto.getRandomValues(new Uint32Array(1))[0] >>> 1}`;
    private isWatched = false;
    private done = 0;
    title: string;
    /** The number of records to do, if the node counts them. */
    total = 0;
    isStopping = false;
    isCommitted = false;
    isInDialog = true;
    /** A result without a tone has advice, such as how to undo the action. */
    result?: { tone?: "good" | "bad"; content: ComponentChildren };

    constructor(title: string) {
        this.title = title;
        actions.add(this);
    }

    /** The query parameter with which a request lets itself be watched and stopped. */
    watched() {
        this.isWatched = true;
        setTimeout(() => this.ask("GET"), pollMs);
        return { action: this.id };
    }

    stop() {
        this.isStopping = true;
        if (this.isWatched) this.ask("DELETE");
        else this.isCommitted = true;
        announce();
    }

    leaveDialog() {
        this.isInDialog = false;
        announce();
    }

    /** Without a result, the action is forgotten. */
    end(result?: Action["result"]) {
        this.result = result;
        this.isWatched = false;
        if (result) this.isInDialog = false;
        else actions.delete(this);
        announce();
    }

    get state() {
        if (this.isStopping) return this.isCommitted ? "This can no longer be cancelled. Waiting for the result…" : "Cancelling…";
        return this.total ? `${number(this.done)} of ${number(this.total)}` : "Working…";
    }

    get fraction() {
        return this.total ? this.done / this.total : undefined;
    }

    private async ask(method: "GET" | "DELETE") {
        if (!this.isWatched) return;
        // The action's own request reports a node that cannot be reached.
        const { data } = await loaded(call<{ isCommitted: boolean; done: number | null }>(method, url("action", { action: this.id })));
        this.isCommitted ||= !!data?.isCommitted;
        this.done = data?.done ?? this.done;
        announce();
        if (method === "GET" || !data) setTimeout(() => this.ask(method), pollMs);
    }
}

/** Renders the component again whenever an action changes. */
export function useActions() {
    const [, setTurn] = useState(0);
    useLayoutEffect(() => {
        const mounted = new AbortController();
        addEventListener("actions", () => setTurn((turn) => turn + 1), { signal: mounted.signal });
        return () => mounted.abort();
    }, []);
    return [...actions];
}

export const Progress = ({ action }: { action: Action }) => (
    <span class="row" role="status">
        <progress aria-label="Progress" {...(action.total ? { value: action.fraction } : {})} />
        {action.state}
    </span>
);

export const Actions = () => (
    <>
        {useActions()
            .filter((action) => !action.isInDialog)
            .map((action) => (
                <div class={`notice row spread action ${action.result?.tone ?? ""}`} role={action.result?.tone === "bad" ? "alert" : "status"}>
                    <div class="lines">
                        {action.result?.content ?? (
                            <>
                                {visible(action.title)} <Progress action={action} />
                            </>
                        )}
                    </div>
                    {action.result ? (
                        <button onClick={() => action.end()}>Dismiss</button>
                    ) : (
                        <button disabled={action.isStopping} onClick={() => action.stop()}>
                            Cancel
                        </button>
                    )}
                </div>
            ))}
    </>
);

/** Only a plain success goes by itself, with the user's next step. */
export const forgetSuccesses = () => actions.forEach((action) => action.result?.tone === "good" && action.end());

/** The next user must not see them. */
export const forgetResults = () => actions.forEach((action) => action.result && action.end());

addEventListener("popstate", forgetSuccesses);

// Closing the tab would end an action halfway, and nobody would see its result.
addEventListener("beforeunload", (event) => [...actions].some((action) => !action.result) && event.preventDefault());
