import { useEffect, useState } from "preact/hooks";
import { call, loaded } from "./api";

interface ClusterRights {
    mayAlter: boolean;
    mayAlterConfigs: boolean;
}

/** Which changes of the cluster a page may offer. If the node cannot tell, the page offers all, and the brokers decide. */
export function useClusterRights() {
    const [rights, setRights] = useState<ClusterRights>({ mayAlter: false, mayAlterConfigs: false });
    useEffect(() => void loaded(call<ClusterRights>("GET", "rights")).then(({ data }) => setRights(data ?? { mayAlter: true, mayAlterConfigs: true })), []);
    return rights;
}
