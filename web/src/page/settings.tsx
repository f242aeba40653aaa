import type { ComponentChildren } from "preact";
import type { Loaded } from "./api";
import { Field, type Values } from "./forms";
import { Await, Badge, Search, searched, wrapping } from "./layout";
import { actions, Table } from "./table";
import { hintOf, inWords } from "./units";
import { visible } from "./words";

export interface Setting {
    name: string;
    value: string | null;
    source: string;
    setAs: string | null;
    documentation: string | null;
    isSensitive: boolean;
    isReadOnly: boolean;
    /** It cannot be set for all brokers. */
    isPerBroker: boolean;
}

const sources: Values = {
    DynamicTopic: "This topic",
    DynamicBroker: "The broker",
    DynamicDefaultBroker: "The cluster",
    StaticBroker: "server.properties",
    Default: "Default",
};

/** A description of this length may scroll, so keyboards must reach it. */
const longText = 200;

/** The settings that people change most often. They come first among those with the same source. */
const common = ["retention.ms", "retention.bytes", "cleanup.policy", "min.insync.replicas", "max.message.bytes"];

const rank = ({ source, name }: Setting) =>
    Object.keys(sources).indexOf(source) + (common.includes(name) ? common.indexOf(name) : common.length) / (common.length + 1);

const firstSentence = (text: string | null) => text?.split(/(?<=\.)(?<!e\.g\.|i\.e\.) (?=[A-Z])/)[0];

/** The part of a dialog that explains a setting, and takes its new value. */
export const NewValue = ({ setting: { name, value, documentation, isSensitive }, typed }: { setting: Setting; typed: string }) => (
    <>
        {documentation && (
            <p class="documentation" tabIndex={documentation.length > longText ? 0 : undefined}>
                {documentation}
            </p>
        )}
        {isSensitive ? (
            <Field label="Value" name="value" type="password" autocomplete="new-password" hint="A secret can be replaced, but never shown." required />
        ) : (
            <Field label="Value" name="value" initial={value ?? ""} hint={hintOf(name, typed)} />
        )}
    </>
);

/** The settings of a topic or a broker, with the source of each value. */
export function Settings({ resource, actionsOf }: { resource: Loaded<Setting[]>; actionsOf: (setting: Setting) => ComponentChildren }) {
    return (
        <Await resource={resource}>
            {(settings) => (
                <>
                    <div class="row">
                        <Search label="Search settings" />
                    </div>
                    <Table<Setting>
                        label="Configuration"
                        keyOf={(row) => row.name}
                        rows={searched(settings, (row) => row.name)}
                        sort="Set by"
                        columns={[
                            {
                                title: "Setting",
                                style: "prose",
                                order: (row) => row.name,
                                cell: (row) => (
                                    <>
                                        {wrapping(row.name)}
                                        <small class="minor" title={row.documentation ?? undefined}>
                                            {firstSentence(row.documentation)}
                                        </small>
                                    </>
                                ),
                            },
                            {
                                title: "Value",
                                style: "value",
                                cell: (row) => (
                                    <>
                                        {row.value !== null ? (
                                            <code>{visible(row.value)}</code>
                                        ) : (
                                            <span class="muted">{row.isSensitive && row.source !== "Default" ? "Secret" : "Not set"}</span>
                                        )}
                                        <small>{inWords(row.name, row.value)}</small>
                                    </>
                                ),
                            },
                            {
                                title: "Set by",
                                style: "minor",
                                order: rank,
                                cell: (row) =>
                                    row.source === "Default" ? (
                                        <span class="muted">Default</span>
                                    ) : (
                                        <>
                                            <Badge tone="good">{sources[row.source] ?? row.source}</Badge>
                                            {row.setAs !== row.name && <small>{row.setAs}</small>}
                                        </>
                                    ),
                            },
                            actions(actionsOf),
                        ]}
                    />
                </>
            )}
        </Await>
    );
}
