import type { Values } from "../page/forms";
import { spaced, visible } from "../page/words";

export type Acl = Record<"principal" | "permission" | "operation" | "resourceType" | "patternType" | "resourceName" | "host", string>;

const verbs: Values = {
    All: "do anything with",
    Write: "write to",
    DescribeConfigs: "see the configuration of",
    AlterConfigs: "change the configuration of",
    ClusterAction: "act as a broker of",
    IdempotentWrite: "write idempotently to",
    CreateTokens: "create tokens for",
    DescribeTokens: "see the tokens of",
    TwoPhaseCommit: "use two-phase commit with",
};

const verbsOfResources: Values = { "Read Group": "consume in", "Create Cluster": "create topics in", "Alter Cluster": "change ACLs, users and replicas in" };

/** Quotes a name that could be misread as a pattern, and spells out what cannot be seen at its ends. */
const exactly = (name: string) =>
    /\*|^[\s\p{Cf}]|[\s\p{Cf}]$/u.test(name)
        ? `"${name.replace(/(?! )[\s\p{Cf}]/gu, (character) => `\\u${character.codePointAt(0)!.toString(16).padStart(4, "0")}`)}" (literally)`
        : name;

/** Drops the type only if the rest cannot be mistaken for a principal of another type. */
const who = (principal: string) => exactly(principal.replace(/^User:(?![A-Za-z]+:)/, ""));

/** For example, "alice may read topic orders from any host". */
export function sentence({ principal, permission, operation, resourceType, patternType, resourceName, host }: Acl) {
    const isAllowed = permission === "Allow",
        kind = spaced(resourceType).toLowerCase();
    const subject = principal === "User:*" ? `${isAllowed ? "Everybody" : "Nobody"} may` : `${who(principal)} ${isAllowed ? "may" : "may not"}`;
    const verb = verbsOfResources[`${operation} ${resourceType}`] ?? verbs[operation] ?? operation.toLowerCase();
    const what =
        resourceType === "Cluster"
            ? "the cluster"
            : patternType === "Prefixed"
              ? `any ${kind} that starts with ${exactly(resourceName)}`
              : resourceName === "*"
                ? `any ${kind}`
                : `${kind} ${exactly(resourceName)}`;
    return visible(`${subject} ${verb} ${what} from ${host === "*" ? "any host" : host}`);
}

/** As Java's trim() in kafka-acls.sh. JavaScript's also removes characters such as U+00A0, which brokers keep as part of a name. */
const trimmed = (text: string) => text.replace(/^[\0- ]+|[\0- ]+$/g, "");

export const aclOf = ({ user, permission = "Allow", operation, resourceType, patternType = "Literal", name = "kafka-cluster", host }: Values): Acl => ({
    principal: /^[A-Za-z]+:/.test(trimmed(user)) ? trimmed(user) : `User:${trimmed(user)}`,
    permission,
    operation,
    resourceType,
    patternType,
    resourceName: resourceType === "TransactionalId" ? name : trimmed(name),
    host: trimmed(host) || "*",
});

/** The operations on each kind of resource that kafka-acls.sh allows with --producer and --consumer. */
const presets = {
    producer: { Topic: ["Write", "Describe", "Create"], TransactionalId: ["Write", "Describe"] },
    consumer: { Topic: ["Read", "Describe"], Group: ["Read"] },
};

export type Role = keyof typeof presets;

/** A preset has one choice of match for all its resources, so * must mean all of them under either choice. */
function resourceOf(values: Values, resourceType: string) {
    const name = values[resourceType];
    return { resourceType, name, patternType: trimmed(name) === "*" ? "Literal" : values.patternType };
}

/** The values name each resource under its type. Those without a name are left out. */
export const aclsOf = (role: Role, values: Values) =>
    Object.entries(presets[role]).flatMap(([resourceType, operations]) =>
        values[resourceType] ? operations.map((operation) => aclOf({ ...values, ...resourceOf(values, resourceType), operation })) : [],
    );
