import { change } from "../page/api";
import { Dialog, Field, Opens, type Values } from "../page/forms";
import { Await, Notice, Search, searched } from "../page/layout";
import { useResource } from "../page/live";
import { useClusterRights } from "../page/rights";
import { actions, Table, text } from "../page/table";
import { hintOf, withoutUnit } from "../page/units";
import { bytes, count, visible, visibleName } from "../page/words";

interface Quota {
    key: string;
    value: number;
    user: string | null;
    clientId: string | null;
    ip: string | null;
}

const limits: Record<string, { label: string; words: (value: number) => string }> = {
    producer_byte_rate: { label: "Bytes produced a second", words: (value) => `produce ${bytes(value)} a second to each broker` },
    consumer_byte_rate: { label: "Bytes fetched a second", words: (value) => `fetch ${bytes(value)} a second from each broker` },
    request_percentage: { label: "Percent of one thread", words: (value) => `use ${value}% of a thread on each broker` },
    controller_mutation_rate: { label: "Partition changes a second", words: (value) => `create or delete ${count(value, "partition")} a second` },
    connection_creation_rate: { label: "New connections a second", words: (value) => `open ${count(value, "connection")} a second to each broker` },
};

function sentence({ key, value, user, clientId, ip }: Quota) {
    const who = Object.entries({ user, client: clientId, address: ip })
        .filter((entry): entry is [string, string] => entry[1] !== null)
        .map(([kind, name]) => (name === "<default>" ? `each ${kind}` : `${kind} ${visibleName(name)}`))
        .join(" with ");
    return !Number.isFinite(value) ? "" : who && visible(`${who[0].toUpperCase()}${who.slice(1)} may ${limits[key]?.words(value) ?? `use ${key}=${value}`}`);
}

/** NaN while the text is no limit; the dialog says why. */
function limitOf(key = "", typed = "") {
    try {
        return Number(withoutUnit(key, key === "request_percentage" ? typed.replace(/%\s*$/, "") : typed).trim() || NaN);
    } catch {
        return NaN;
    }
}

const quotaOf = ({ key, value, user, clientId, ip }: Values): Quota => ({
    key,
    value: limitOf(key, value),
    user: user?.trim() || null,
    clientId: clientId?.trim() || null,
    ip: ip?.trim() || null,
});

function lackOf({ key, value }: Quota) {
    if (!Number.isFinite(value)) return "Write the limit as a number, such as 50 or 2.5.";
    return key === "connection_creation_rate" ? "Name an IP address." : "Name a user or a client id.";
}

function replacedBy({ key, user, clientId, ip }: Quota, quotas: Quota[]) {
    const old = quotas.find((quota) => quota.key === key && quota.user === user && quota.clientId === clientId && quota.ip === ip);
    return old && `This replaces the present quota: ${sentence(old)}.`;
}

const Edit = ({ quotas }: { quotas: Quota[] }) => (
    <Dialog title="Set a quota" action="Save" isReady={(values) => !!sentence(quotaOf(values))} submit={(values) => change("PUT", "quotas", quotaOf(values))}>
        {(values: Values) => (
            <>
                <div class="fields">
                    <Field label="Kind" name="key" options={Object.fromEntries(Object.entries(limits).map(([key, { label }]) => [key, label]))} />
                    <Field label="Limit" name="value" required />
                </div>
                <small>{hintOf(values.key ?? "", values.value)}</small>
                {values.key === "connection_creation_rate" ? (
                    <Field label="IP address" name="ip" />
                ) : (
                    <div class="fields">
                        <Field label="User" name="user" />
                        <Field label="Client id" name="clientId" />
                    </div>
                )}
                <small>{"The name <default> stands for everybody without a quota of their own."}</small>
                <Notice>{replacedBy(quotaOf(values), quotas)}</Notice>
                <Notice tone="good">{values.value && sentence(quotaOf(values))}</Notice>
                <Notice tone="warn">{values.value && !sentence(quotaOf(values)) && lackOf(quotaOf(values))}</Notice>
            </>
        )}
    </Dialog>
);

const Remove = ({ quota }: { quota: Quota }) => (
    <Dialog title="Remove this quota?" action="Remove" isDangerous submit={() => change("PUT", "quotas", { ...quota, value: null })}>
        <Notice>{sentence(quota)}</Notice>
    </Dialog>
);

export function Quotas() {
    const { mayAlterConfigs } = useClusterRights();
    return (
        <Await resource={useResource<Quota[]>("quotas")}>
            {(quotas) => (
                <>
                    <div class="row spread">
                        <Search label="Search quotas" />
                        <Opens isAllowed={mayAlterConfigs} style="primary" dialog={<Edit quotas={quotas} />}>
                            Set quota
                        </Opens>
                    </div>
                    <Table<Quota>
                        label="Quotas"
                        rows={searched(quotas, sentence)}
                        sort="Quota"
                        empty="There are no quotas yet."
                        columns={[
                            text("Quota", sentence, "prose"),
                            text("Setting", (quota) => `${quota.key}=${quota.value}`, "minor"),
                            actions((quota) => (
                                <Opens isAllowed={mayAlterConfigs} style="danger" label={`Remove: ${sentence(quota)}`} dialog={<Remove quota={quota} />}>
                                    Remove
                                </Opens>
                            )),
                        ]}
                    />
                </>
            )}
        </Await>
    );
}
