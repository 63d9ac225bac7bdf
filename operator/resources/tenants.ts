import Type, { type Static } from "typebox";
import { topicConfigKeys } from "#contract/config-keys.ts";
import { matching, rules } from "./cel.ts";
import { closed, namespaceName, onKubernetes, wholeNumber } from "./fields.ts";
import { quotasSchema } from "./user.ts";

/* What a Cluster lets Topics and Users of other namespaces do. */

const NAME_LENGTH_MAX = 249;
const NAMES_MAX = 32;
const NAME_PART = "([a-zA-Z0-9._-]|[{]namespace[}])";

const namespaces = (description: string) =>
  Type.Array(namespaceName("Name of a namespace."), {
    minItems: 1,
    maxItems: 256,
    description,
    "x-kubernetes-list-type": "set",
  });

const names = (description: string, item: { description: string }) =>
  Type.Array(Type.String({ minLength: 1, maxLength: NAME_LENGTH_MAX, ...item }), {
    minItems: 1,
    maxItems: NAMES_MAX,
    description,
    "x-kubernetes-list-type": "set",
  });

export const adoptionSchema = closed(
  {
    namespaces: namespaces("Namespaces whose Topics may adopt the topics."),
    topics: names("Names of topics. {namespace} is replaced by the Topic's namespace.", {
      description: "A topic name, or a prefix followed by *.",
      ...matching(`^${NAME_PART}*[*]?$`, "be a topic name, or a prefix followed by *"),
    }),
  },
  { description: "Lets Topics adopt existing topics, and thereby reconfigure and delete them." },
);

interface Bounds {
  readonly min?: number;
  readonly max?: number;
  readonly values?: readonly string[];
}

const isOrdered = {
  rule: "!has(self.min) || !has(self.max) || self.min <= self.max",
  message: "must not have min above max",
  holds: ({ min = -Infinity, max = Infinity }: Bounds) => min <= max,
};

const factor = (description: string) =>
  Type.Optional(Type.Integer({ minimum: 1, maximum: 100, format: "int32", description }));

const factorSchema = closed(
  { min: factor("Lowest replication factor."), max: factor("Highest replication factor.") },
  { description: "Range of the replication factor of each topic.", ...rules(isOrdered) },
);

const settingKeys = [...topicConfigKeys.values()];
const numericKeys = settingKeys.filter(({ type }) => type === "int" || type === "long").map(({ name }) => name);

const settingSchema = closed(
  {
    key: Type.Enum(
      settingKeys.map(({ name }) => name),
      { type: "string", description: "A topic configuration key." },
    ),
    min: Type.Optional(wholeNumber("Lowest value.")),
    max: Type.Optional(wholeNumber("Highest value. A retention of -1 exceeds every maximum.")),
    values: Type.Optional(
      Type.Array(Type.String({ maxLength: 64, description: 'A value as text, such as "false".' }), {
        minItems: 1,
        maxItems: 16,
        description: "Allowed values. Of a list such as cleanup.policy: the allowed elements.",
      }),
    ),
  },
  {
    description: "Limits the effective value of one key, whether the topic sets it or has the default.",
    ...rules(
      isOrdered,
      {
        rule: "has(self.values) != (has(self.min) || has(self.max))",
        message: "must have either values, or min or max",
        holds: ({ min, max, values }: Bounds) => (values === undefined) !== ((min ?? max) === undefined),
      },
      {
        rule: `has(self.values) || self.key in [${numericKeys.map((key) => `'${key}'`).join(", ")}]`,
        message: "must have values instead of min and max, because the key is not an integer",
        holds: ({ key, values }: Bounds & { key: string }) => values !== undefined || numericKeys.includes(key),
      },
    ),
  },
);

/** Without CEL, whose cost in a list would exceed the API server's budget. */
const storageSchema = Type.Unsafe<string | number>({
  type: ["string", "integer"],
  description: "Storage budget: the local bytes of the namespace's topics, times their replication factors.",
  minimum: 1,
  maxLength: 20,
  "x-kubernetes-int-or-string": true,
  ...matching("^(0[.][0-9]*[1-9]|[1-9][0-9]*([.][0-9]+)?)([KMGTPE]i|[kMGTPE])?$", "be a size such as 10Gi or 500M"),
});

const totalQuotasSchema = closed(
  {
    producerByteRate: Type.Optional(wholeNumber("Bytes per second that the namespace may produce to each broker.", 1)),
    consumerByteRate: Type.Optional(wholeNumber("Bytes per second that the namespace may fetch from each broker.", 1)),
  },
  { description: "Quotas that all Users of the namespace share, in addition to their own." },
);

export const limitsSchema = closed(
  {
    namespaces: Type.Optional(
      namespaces("Namespaces that are limited. If omitted, every namespace except the Cluster's own."),
    ),
    topicPrefixes: Type.Optional(
      names(
        "Prefixes of the topics that the namespace may create. It owns each prefix that no other namespace can " +
          "match. If omitted, {namespace}. and dlq.{namespace}. apply to new topics.",
        {
          description: "A prefix such as {namespace}. with its dot. * alone permits any name, and grants no prefix.",
          ...matching(`^(${NAME_PART}+|[*])$`, "be the start of a topic name, or * alone"),
        },
      ),
    ),
    maxPartitions: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: 1_000_000,
        format: "int32",
        description: "Partitions that the topics of each namespace may have in total, retained topics included.",
      }),
    ),
    replicationFactor: Type.Optional(factorSchema),
    topicConfig: Type.Optional(
      Type.Array(settingSchema, {
        maxItems: NAMES_MAX,
        description: "Limits of topic settings. Each key comes from the first entry of limits that lists it.",
      }),
    ),
    maxStorage: Type.Optional(storageSchema),
    maxQuotas: Type.Optional(quotasSchema("Maximum quotas of each User, and the default for a User that sets none.")),
    totalQuotas: Type.Optional(totalQuotasSchema),
  },
  { description: "Limits that apply to each of these namespaces separately." },
);
export type TenantLimits = Static<typeof limitsSchema>;

export const sharesSchema = closed(
  {
    read: Type.Optional(namespaces("Namespaces whose Users may request Read, Describe and DescribeConfigs.")),
    write: Type.Optional(namespaces("Namespaces whose Users may request Write, Describe and DescribeConfigs.")),
  },
  {
    description:
      "Namespaces with which the topic is shared. Removing one revokes its ACLs. A tenant can share only a topic " +
      "that it created.",
    ...onKubernetes,
  },
);
