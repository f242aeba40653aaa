// The page, its tab, search and order live in the URL's fragment, so that every view can be bookmarked and shared.
import { useLayoutEffect } from "preact/hooks";
import { url } from "./api";

const current = () => new URL(`page:${location.hash.replace(/^#\/*/, "")}`);

export const page = () => current().pathname || "topics";

export const parameter = (name: string) => current().searchParams.get(name) ?? "";

export const href = (page: string, query: Record<string, string>) => `#/${url(page, query)}`;

/** Goes from the page of something deleted to its list, unless the user has left already. Unlike a link, leaves an open dialog open. */
export function leavePage(kind: "topic" | "group" | "subject", name: string) {
    if (page() !== kind || parameter(kind) !== name) return;
    history.pushState(null, "", `#/${kind}s`);
    dispatchEvent(new Event("hashchange"));
}

/** For a dialog that feels like a page: Back closes it, as every navigation does, but stays on the page behind it. */
export function useStayOnBack() {
    useLayoutEffect(() => {
        const { href } = location,
            closed = new AbortController();
        let isTraversal = false;
        window.navigation?.addEventListener("currententrychange", ({ navigationType }) => (isTraversal = navigationType === "traverse"), closed);
        addEventListener("popstate", () => isTraversal && history.pushState(null, "", href), closed);
        return () => closed.abort();
    }, []);
}

/** Changes parameters without a new entry in the history. Empty ones are dropped. */
export function setParameters(values: Record<string, string>) {
    const merged = Object.entries({ ...Object.fromEntries(current().searchParams), ...values });
    history.replaceState(null, "", href(page(), Object.fromEntries(merged.filter(([, value]) => value))));
    dispatchEvent(new Event("hashchange"));
}
