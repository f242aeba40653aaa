import type { ComponentChildren } from "preact";
import { Confirm, topicWord } from "./confirm";
import type { Values } from "./forms";
import { withoutUnit } from "./units";

interface Props {
    kind: "topic" | "broker";
    /** The topic or the broker, unless the field "scope" names another. */
    target: string;
    name: string;
    /** Otherwise the field "value" has the new value. */
    isUnset?: boolean;
    children: (values: Values) => ComponentChildren;
}

/** Sets or unsets a setting. If that keeps less data, it says how many records are at stake, and asks first. */
export const ChangeSetting = ({ kind, target, name, isUnset, children }: Props) => (
    <Confirm
        title={isUnset ? `Unset ${name}?` : `Set ${name}`}
        action={isUnset ? "Unset" : "Save"}
        route={`PUT ${kind}/config`}
        request={({ scope, value }) => ({ query: { [kind]: scope ?? target }, body: { [name]: isUnset ? null : withoutUnit(name, value) } })}
        assumed={{}}
        wordLabel={kind === "topic" ? topicWord : undefined}
    >
        {children}
    </Confirm>
);
