import { change } from "../page/api";
import { Confirm } from "../page/confirm";
import { Dialog, Field, Opens, type Values } from "../page/forms";
import { Await, Badge, Lines, Notice, Search, searched } from "../page/layout";
import { useResource } from "../page/live";
import { useClusterRights } from "../page/rights";
import { actions, Table, text } from "../page/table";
import { spaced, visible } from "../page/words";
import { aclOf, aclsOf, sentence, type Acl, type Role } from "./rule";

const operations: Record<string, string[]> = {
    Topic: ["Read", "Write", "Create", "Delete", "Alter", "Describe", "DescribeConfigs", "AlterConfigs", "All"],
    Group: ["Read", "Delete", "Describe", "DescribeConfigs", "AlterConfigs", "All"],
    Cluster: ["Describe", "Create", "Alter", "DescribeConfigs", "AlterConfigs", "ClusterAction", "IdempotentWrite", "All"],
    TransactionalId: ["Write", "Describe", "All"],
    DelegationToken: ["Describe", "All"],
    User: ["CreateTokens", "DescribeTokens", "All"],
};

const optionsOf = (names: string[]) => Object.fromEntries(names.map((name) => [name, spaced(name)]));

const Who = () => (
    <div class="fields">
        <Field label="User" name="user" placeholder="A name, or * for everybody" required />
        <Field label="Host" name="host" placeholder="Any IP address" />
    </div>
);

const Match = () => <Field label="Match" name="patternType" options={{ Literal: "Is named", Prefixed: "Starts with" }} />;

const Preset = ({ role }: { role: Role }) => (
    <Dialog title={`Allow a ${role}`} action="Add" submit={(values) => change("POST", "acls", aclsOf(role, values))}>
        {(values: Values) => (
            <>
                <p>
                    Adds the same ACLs as <code>kafka-acls.sh --{role}</code>.
                </p>
                <Who />
                <div class="fields">
                    <Match />
                    <Field label="Topic" name="Topic" placeholder="A name, or * for all" required />
                    {role === "consumer" ? (
                        <Field label="Group" name="Group" placeholder="A name, or * for all" required />
                    ) : (
                        <Field label="Transactional id" name="TransactionalId" placeholder="Optional" />
                    )}
                </div>
                <Lines tone="good" lines={values.user ? aclsOf(role, values).map(sentence) : []} />
            </>
        )}
    </Dialog>
);

const Add = () => (
    <Confirm title="Add an ACL" action="Add" route="POST acls" request={(values) => ({ body: aclOf(values) })} assumed={{}}>
        {(values: Values) => (
            <>
                <Who />
                <div class="fields">
                    <Field label="Resource" name="resourceType" options={optionsOf(Object.keys(operations))} />
                    {values.resourceType !== "Cluster" && <Match />}
                    {values.resourceType !== "Cluster" && <Field label="Name" name="name" placeholder="A name, or * for all" required />}
                </div>
                <div class="fields">
                    <Field label="Permission" name="permission" options={optionsOf(["Allow", "Deny"])} />
                    <Field label="Operation" name="operation" options={optionsOf(operations[values.resourceType ?? "Topic"])} />
                </div>
                <Notice tone={values.permission === "Deny" ? "warn" : "good"}>{values.user && values.name !== "" && sentence(aclOf(values))}</Notice>
            </>
        )}
    </Confirm>
);

const Remove = ({ acl }: { acl: Acl }) => (
    <Confirm title="Remove this ACL?" action="Remove" isDangerous route="DELETE acls" request={() => ({ body: acl })} assumed={{}}>
        <Notice>{sentence(acl)}</Notice>
        <p>The rule ends at once, also for clients that are connected.</p>
    </Confirm>
);

export function Acls() {
    const { mayAlter } = useClusterRights();
    return (
        <Await resource={useResource<{ hasAuthorizer: boolean; acls: (Acl & { mistake: string | null })[] }>("acls")}>
            {({ hasAuthorizer, acls }) =>
                !hasAuthorizer ? (
                    <Notice>
                        This cluster has no authorizer, so every client may do everything. To use ACLs, set{" "}
                        <code>authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer</code> on all nodes, or in ZooKeeper mode{" "}
                        <code>kafka.security.authorizer.AclAuthorizer</code>.
                    </Notice>
                ) : (
                    <>
                        <div class="row spread">
                            <Search label="Search ACLs" />
                            <div class="row">
                                <Opens isAllowed={mayAlter} dialog={<Preset role="producer" />}>
                                    Allow a producer
                                </Opens>
                                <Opens isAllowed={mayAlter} dialog={<Preset role="consumer" />}>
                                    Allow a consumer
                                </Opens>
                                <Opens isAllowed={mayAlter} style="primary" dialog={<Add />}>
                                    Add ACL
                                </Opens>
                            </div>
                        </div>
                        <Table<{ acl: Acl; rule: string; mistake: string | null }>
                            label="ACLs"
                            keyOf={(row) => row.rule}
                            rows={searched(
                                acls.map(({ mistake, ...acl }) => ({ acl, mistake, rule: sentence(acl) })),
                                (row) => row.rule,
                            )}
                            sort="Rule"
                            empty="There are no ACLs yet."
                            columns={[
                                {
                                    title: "Rule",
                                    style: "prose",
                                    order: (row) => row.rule,
                                    cell: ({ rule, mistake }) => (
                                        <>
                                            {rule}
                                            {mistake && <small class="alarm warn">Probably a mistake. {visible(mistake)}</small>}
                                        </>
                                    ),
                                },
                                {
                                    title: "Permission",
                                    style: "minor",
                                    order: ({ acl }) => acl.permission,
                                    cell: ({ acl }) => <Badge tone={acl.permission === "Allow" ? "good" : "bad"}>{acl.permission}</Badge>,
                                },
                                text("Operation", ({ acl }) => acl.operation, "minor"),
                                actions(({ acl, rule }) => (
                                    <Opens isAllowed={mayAlter} style="danger" label={`Remove: ${rule}`} dialog={<Remove acl={acl} />}>
                                        Remove
                                    </Opens>
                                )),
                            ]}
                        />
                    </>
                )
            }
        </Await>
    );
}
