import { url } from "../page/api";
import { ChangeSetting } from "../page/change";
import { Opens, type Values } from "../page/forms";
import { useResource } from "../page/live";
import { NewValue, Settings, type Setting } from "../page/settings";
import { Rules } from "./rules";

export function Configuration({ topic, mayChange }: { topic: string; mayChange: boolean }) {
    const path = url("topic/config", { topic });
    const edit = (setting: Setting) => (
        <ChangeSetting kind="topic" target={topic} name={setting.name}>
            {({ value }: Values) => <NewValue setting={setting} typed={value} />}
        </ChangeSetting>
    );
    const unset = ({ name }: Setting) => (
        <ChangeSetting kind="topic" target={topic} name={name} isUnset>
            {() => <p>The topic will follow the brokers' setting.</p>}
        </ChangeSetting>
    );
    const actionsOf = (row: Setting) => (
        <>
            {row.source === "DynamicTopic" && (
                <Opens isAllowed={mayChange} label={`Unset ${row.name}`} dialog={unset(row)}>
                    Unset
                </Opens>
            )}
            <Opens isAllowed={mayChange} label={`Edit ${row.name}`} dialog={edit(row)}>
                Edit
            </Opens>
        </>
    );
    return (
        <>
            <Rules topic={topic} />
            <Settings resource={useResource<Setting[]>(path)} actionsOf={actionsOf} />
        </>
    );
}
