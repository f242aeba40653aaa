import { url } from "../page/api";
import { ChangeSetting } from "../page/change";
import { Field, Opens, type Values } from "../page/forms";
import { Heading, Notice } from "../page/layout";
import { useResource } from "../page/live";
import { useClusterRights } from "../page/rights";
import { parameter } from "../page/route";
import { NewValue, Settings, type Setting } from "../page/settings";

/** A cluster with eligible leader replicas refuses min.insync.replicas for a single broker, and the balancer works for all brokers. */
const isOfAllBrokers = (name: string) => name === "min.insync.replicas" || name.startsWith("barnabas.balancer.");

const Edit = ({ broker, setting }: { broker: string; setting: Setting }) => (
    <ChangeSetting kind="broker" target={broker} name={setting.name}>
        {({ scope, value }: Values) => (
            <>
                <NewValue setting={setting} typed={value} />
                <Field
                    label="Apply to"
                    name="scope"
                    options={{ [broker]: `Broker ${broker}`, ...(!setting.isPerBroker && { all: "All brokers" }) }}
                    initial={!setting.isPerBroker && (setting.source === "DynamicDefaultBroker" || isOfAllBrokers(setting.name)) ? "all" : broker}
                    hint="The value applies at once, survives restarts, and overrides server.properties."
                />
                <Notice tone="warn">
                    {scope === "all" && setting.source === "DynamicBroker" && `Broker ${broker} keeps its own value until you unset that.`}
                </Notice>
            </>
        )}
    </ChangeSetting>
);

function Unset({ broker, setting: { name, setAs, source } }: { broker: string; setting: Setting }) {
    const isOwn = source === "DynamicBroker";
    return (
        <ChangeSetting kind="broker" target={isOwn ? broker : "all"} name={setAs ?? name} isUnset>
            {() => (
                <p>
                    {isOwn
                        ? `Broker ${broker} will follow the cluster's value, or else its server.properties or the default.`
                        : "All brokers without a value of their own will follow their server.properties or the default."}
                </p>
            )}
        </ChangeSetting>
    );
}

export function Broker() {
    const { mayAlterConfigs } = useClusterRights();
    const broker = parameter("broker");
    const actionsOf = (row: Setting) =>
        row.isReadOnly ? (
            <span class="muted" title="Change it in server.properties, and restart the broker">
                Read-only
            </span>
        ) : (
            <>
                {row.source.startsWith("Dynamic") && (
                    <Opens isAllowed={mayAlterConfigs} label={`Unset ${row.name}`} dialog={<Unset broker={broker} setting={row} />}>
                        Unset
                    </Opens>
                )}
                <Opens isAllowed={mayAlterConfigs} label={`Edit ${row.name}`} dialog={<Edit broker={broker} setting={row} />}>
                    Edit
                </Opens>
            </>
        );
    return (
        <>
            <Heading title={`Settings of broker ${broker}`} />
            <Settings resource={useResource<Setting[]>(url("broker/config", { broker }))} actionsOf={actionsOf} />
        </>
    );
}
