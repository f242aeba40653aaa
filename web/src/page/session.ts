export interface Session {
    user: string | null;
    needsLogin: boolean;
    /** Why the last session has ended. */
    reason: string | null;
    takesPasswords: boolean;
    /** Whether users can sign in at an identity provider. */
    hasProvider: boolean;
    /** Null if the console runs by itself, for a cluster elsewhere. */
    node: number | null;
    cluster: string | null;
    hasRegistry: boolean;
    /** Only Barnabas keeps the events that the Why pages show. */
    hasHistory: boolean;
    isReadOnly: boolean;
    /** The names of all clusters, if this console shows several. */
    clusters: string[];
    clusterName: string | null;
}

let current: Session | undefined;

/** Pages are rendered only after the session has been loaded. */
export const session = () => current!;

/** Clusters share the browser's storage, and may have topics and groups of the same name. */
export const storageKey = (key: string) => (session().clusterName ? `${session().clusterName}:${key}` : key);

/** What a tab keeps, such as the charts' readings, must not outlast a change of its user. Pages hear of that as "newuser". */
export function remember(loaded: Session) {
    current = loaded;
    const user = loaded.user ?? "";
    if ((sessionStorage.getItem(storageKey("user")) ?? "") !== user) {
        sessionStorage.removeItem(storageKey("charts"));
        dispatchEvent(new Event("newuser"));
    }
    sessionStorage.setItem(storageKey("user"), user);
    return loaded;
}
