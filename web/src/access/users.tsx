import { change } from "../page/api";
import { Dialog, Field, Opens, type Values } from "../page/forms";
import { Await, Search, searched } from "../page/layout";
import { useResource } from "../page/live";
import { actions, amount, minor, Table, text } from "../page/table";
import { visibleName } from "../page/words";

interface User {
    name: string;
    mechanism: string;
    iterations: number;
}

const mechanisms: Values = { Sha512: "SCRAM-SHA-512", Sha256: "SCRAM-SHA-256" };

const Edit = ({ user }: { user?: User }) => (
    <Dialog title={user ? "Change a password" : "Add a user"} action="Save" submit={(values) => change("PUT", "users", values)}>
        <div class="fields">
            <Field label="Name" name="name" initial={user?.name} required />
            <Field label="Mechanism" name="mechanism" options={mechanisms} initial={user?.mechanism} />
        </div>
        <Field
            label="Password"
            name="password"
            type="password"
            autocomplete="new-password"
            hint="Replaces any password that the user has for this mechanism."
            required
        />
    </Dialog>
);

const Remove = ({ user: { name, mechanism } }: { user: User }) => (
    <Dialog title={`Remove ${name}?`} action="Remove" isDangerous submit={() => change("PUT", "users", { name, mechanism, password: null })}>
        <p>The user can no longer log in with {mechanisms[mechanism]}. Their open connections and their ACLs stay.</p>
    </Dialog>
);

export function Users() {
    return (
        <Await resource={useResource<User[]>("users")}>
            {(users) => (
                <>
                    <div class="row spread">
                        <Search label="Search users" />
                        <Opens style="primary" dialog={<Edit />}>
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
                            text("Name", (user) => visibleName(user.name), "short"),
                            text("Mechanism", (user) => mechanisms[user.mechanism]),
                            minor(amount("Iterations", (user) => user.iterations)),
                            actions((user) => (
                                <>
                                    <Opens label={`Change password of ${user.name}, ${mechanisms[user.mechanism]}`} dialog={<Edit user={user} />}>
                                        Change password
                                    </Opens>
                                    <Opens label={`Remove ${user.name}, ${mechanisms[user.mechanism]}`} style="danger" dialog={<Remove user={user} />}>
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
