import { Confirm } from "../page/confirm";
import { Field, Opens, type Values } from "../page/forms";
import { Await, Search, searched } from "../page/layout";
import { useResource } from "../page/live";
import { useClusterRights } from "../page/rights";
import { actions, amount, minor, Table, text } from "../page/table";
import { visibleName } from "../page/words";

interface User {
    name: string;
    mechanism: string;
    iterations: number;
}

const mechanisms: Values = { Sha512: "SCRAM-SHA-512", Sha256: "SCRAM-SHA-256" };

const password = <Field label="Password" name="password" type="password" autocomplete="new-password" required />;

const Add = () => (
    <Confirm
        title={(plan) => (plan?.stakes.existing ? "Change a password" : "Add a user")}
        action="Save"
        route="PUT users"
        request={({ name, mechanism, password }) => ({ body: { name: name.trim(), mechanism, password } })}
        assumed={{}}
    >
        <div class="fields">
            <Field label="Name" name="name" required />
            <Field label="Mechanism" name="mechanism" options={mechanisms} />
        </div>
        {password}
    </Confirm>
);

const Edit = ({ user: { name, mechanism } }: { user: User }) => (
    <Confirm
        title={`Change the password of ${name}`}
        action="Save"
        route="PUT users"
        request={({ password }) => ({ body: { name, mechanism, password } })}
        assumed={{ existing: 1 }}
    >
        {password}
        <p class="muted">This replaces the password for {mechanisms[mechanism]}, and ends the sessions and connections that have used it.</p>
    </Confirm>
);

const Remove = ({ user: { name, mechanism } }: { user: User }) => (
    <Confirm title={`Remove ${name}?`} action="Remove" isDangerous route="PUT users" request={() => ({ body: { name, mechanism, password: null } })} />
);

export function Users() {
    const { mayAlter } = useClusterRights();
    return (
        <Await resource={useResource<User[]>("users")}>
            {(users) => (
                <>
                    <div class="row spread">
                        <Search label="Search users" />
                        <Opens isAllowed={mayAlter} style="primary" dialog={<Add />}>
                            Add user
                        </Opens>
                    </div>
                    <Table<User>
                        label="Users"
                        keyOf={(row) => row.name + row.mechanism}
                        rows={searched(users, (user) => user.name)}
                        sort="Name"
                        empty="There are no SCRAM users yet."
                        columns={[
                            text("Name", (user) => visibleName(user.name), "prose"),
                            text("Mechanism", (user) => mechanisms[user.mechanism]),
                            minor(amount("Iterations", (user) => user.iterations)),
                            actions((user) => (
                                <>
                                    <Opens
                                        isAllowed={mayAlter}
                                        label={`Change password of ${user.name}, ${mechanisms[user.mechanism]}`}
                                        dialog={<Edit user={user} />}
                                    >
                                        Change password
                                    </Opens>
                                    <Opens
                                        isAllowed={mayAlter}
                                        label={`Remove ${user.name}, ${mechanisms[user.mechanism]}`}
                                        style="danger"
                                        dialog={<Remove user={user} />}
                                    >
                                        Remove
                                    </Opens>
                                </>
                            )),
                        ]}
                    />
                </>
            )}
        </Await>
    );
}
