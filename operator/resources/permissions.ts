import Type, { type Static } from "typebox";
import { EVERY_HOST } from "#contract/acls.ts";
import { hostRange } from "#contract/host-range.ts";
import { type Rule, rules } from "./cel.ts";
import { closed, namespaceName } from "./fields.ts";

/** What may be done to topics; of these, groups and transactional ids know some. */
const OPERATIONS = [
  "All",
  "Read",
  "Write",
  "Create",
  "Delete",
  "Alter",
  "Describe",
  "DescribeConfigs",
  "AlterConfigs",
] as const;
export type AccessOperation = (typeof OPERATIONS)[number];
const CLUSTER_OPERATIONS = ["ClusterAction", "IdempotentWrite"] as const;

/** Of groups and of transactional ids. */
export const GROUP_OPERATIONS: readonly AccessOperation[] = [
  "All",
  "Read",
  "Delete",
  "Describe",
  "DescribeConfigs",
  "AlterConfigs",
];
export const ID_OPERATIONS: readonly AccessOperation[] = ["All", "Write", "Describe"];

const ROLES = ["Producer", "Consumer"] as const;

const NAME_LENGTH_MAX = 249;
const NAMES_MAX = 32;
export const ENTRIES_MAX = 32;

const names = (what: string) =>
  Type.Optional(
    Type.Array(
      Type.String({
        minLength: 1,
        maxLength: NAME_LENGTH_MAX,
        description: "A name, or a prefix followed by *.",
      }),
      { minItems: 1, maxItems: NAMES_MAX, description: what, "x-kubernetes-list-type": "set" },
    ),
  );
const operations = (description: string) =>
  Type.Optional(
    Type.Array(Type.Enum([...OPERATIONS], { type: "string", description: "A Kafka ACL operation." }), {
      minItems: 1,
      maxItems: OPERATIONS.length,
      description,
    }),
  );

interface Named {
  readonly topics?: readonly string[];
  readonly groups?: readonly string[];
  readonly transactionalIds?: readonly string[];
}
interface Access extends Named {
  readonly roles?: readonly string[];
  readonly allow?: readonly string[];
}

const NAMES_SOMETHING = "(has(self.topics) || has(self.groups) || has(self.transactionalIds))";
const namesSomething = ({ topics, groups, transactionalIds }: Named): boolean =>
  (topics ?? groups ?? transactionalIds) !== undefined;

/** What is named must get something: a role that needs it, or an operation that it knows. */
const gives = (of: "groups" | "transactionalIds", role: string, known: readonly string[]): Rule => ({
  rule:
    `!has(self.${of}) || (has(self.roles) && '${role}' in self.roles) || ` +
    `(has(self.allow) && self.allow.exists(one, one in [${known.map((one) => `'${one}'`).join(", ")}]))`,
  message: `must give ${of} the role ${role}, or allow one of ${known.join(", ")}`,
  holds: ({ roles = [], allow = [], ...named }: Access) =>
    named[of] === undefined || roles.includes(role) || allow.some((one) => known.includes(one)),
});

/** Of a User: what it may do, in the words of people. */
export const accessSchema = closed(
  {
    topics: names("Names of topics."),
    groups: names("Names of consumer groups."),
    transactionalIds: names("Transactional ids."),
    roles: Type.Optional(
      Type.Array(Type.Enum([...ROLES], { type: "string", description: "A role of the client." }), {
        minItems: 1,
        maxItems: ROLES.length,
        description:
          "Producer: writes to the topics, also idempotently, and uses the transactional ids. If it lists none, a " +
          "User in the Cluster's namespace gets the ids that start with its name, except the ids of other Users. " +
          "Consumer: reads the topics as a member of the groups.",
      }),
    ),
    allow: operations("Individual operations. Read, Write, Delete and Alter imply Describe."),
  },
  {
    description: "Permissions on topics, groups and transactional ids.",
    ...rules(
      {
        rule: `${NAMES_SOMETHING} && (has(self.roles) || has(self.allow))`,
        message: "must name topics, groups or transactionalIds, and have roles or allow",
        holds: (access: Access) => namesSomething(access) && (access.roles ?? access.allow) !== undefined,
      },
      gives("groups", "Consumer", GROUP_OPERATIONS),
      gives("transactionalIds", "Producer", ID_OPERATIONS),
    ),
  },
);
export type UserAccess = Static<typeof accessSchema>;

/** Of a Cluster: what Users of other namespaces may ask for. */
export const grantSchema = closed(
  {
    namespaces: Type.Optional(
      Type.Array(namespaceName("Name of a namespace."), {
        minItems: 1,
        maxItems: 256,
        description: "Namespaces whose Users this entry applies to. If omitted, every allowed namespace.",
        "x-kubernetes-list-type": "set",
      }),
    ),
    topics: names("Names of topics. {namespace} is replaced by the User's namespace."),
    groups: names("Names of consumer groups; may contain {namespace}."),
    transactionalIds: names("Transactional ids; may contain {namespace}."),
    allow: operations(
      "Operations that Users may be granted on these resources. If omitted, Read, Write and Describe on topics, and " +
        "all operations on groups and transactional ids.",
    ),
  },
  {
    description: "Resources on which Users may have ACLs.",
    ...rules({
      rule: NAMES_SOMETHING,
      message: "must name topics, groups or transactionalIds",
      holds: namesSomething,
    }),
  },
);
export type NamespaceGrant = Static<typeof grantSchema>;

const HOST_LENGTH_MAX = 49;

/** An ACL as Kafka has it. */
export const aclSchema = closed(
  {
    type: Type.Optional(
      Type.Enum(["Allow", "Deny"], {
        type: "string",
        "x-tidemark-default": "Allow",
        description: "Deny takes precedence over Allow.",
      }),
    ),
    resource: closed(
      {
        type: Type.Enum(["Topic", "Group", "TransactionalId", "Cluster"], {
          type: "string",
          description: "Resource type.",
        }),
        name: Type.Optional(
          Type.String({ minLength: 1, maxLength: NAME_LENGTH_MAX, description: "Resource name; * matches all names." }),
        ),
        patternType: Type.Optional(
          Type.Enum(["Literal", "Prefixed"], {
            type: "string",
            "x-tidemark-default": "Literal",
            description: "Literal: the exact name. Prefixed: every name with this prefix.",
          }),
        ),
      },
      {
        description: "The resource that the ACL applies to.",
        ...rules({
          rule: "has(self.name) == (self.type != 'Cluster')",
          message: "must have a name, unless its type is Cluster",
          holds: ({ type, name }: { type: string; name?: string }) => (name !== undefined) === (type !== "Cluster"),
        }),
      },
    ),
    operations: Type.Array(
      Type.Enum([...OPERATIONS, ...CLUSTER_OPERATIONS], { type: "string", description: "A Kafka ACL operation." }),
      {
        minItems: 1,
        maxItems: OPERATIONS.length + CLUSTER_OPERATIONS.length,
        description: "Operations that are allowed or denied.",
      },
    ),
    host: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: HOST_LENGTH_MAX,
        "x-tidemark-default": "*",
        description: "IP address of the client, or a CIDR range such as 10.0.0.0/8. If omitted, any address.",
        ...rules({
          rule: "self == '*' || isIP(self) || isCIDR(self)",
          message: "must be an address, a range such as 10.0.0.0/8, or *",
          holds: (host: string) => host === EVERY_HOST || hostRange(host) !== null,
        }),
      }),
    ),
  },
  { description: "A Kafka ACL, for rules that access cannot express." },
);
export type UserAcl = Static<typeof aclSchema>;
