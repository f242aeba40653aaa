import { Heading, Tabs } from "../page/layout";
import { Acls } from "./acls";
import { Quotas } from "./quotas";
import { Usage } from "./usage";
import { Users } from "./users";

export const Access = () => (
    <>
        <Heading title="Access" />
        <Tabs tabs={{ ACLs: <Acls />, Users: <Users />, Quotas: <Quotas />, Usage: <Usage /> }} />
    </>
);
