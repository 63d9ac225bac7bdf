import { isObject } from "#base/shape.ts";
import { podAdditionFields } from "../../../operator/resources/pod-additions.ts";
import { type CreateCase, cluster, type Kind, type StatusCase, type Value } from "../../harness/kubernetes/case.ts";
import {
  wholeCluster,
  wholeClusterStatus,
  wholeSchema,
  wholeSchemaStatus,
  wholeShard,
  wholeTopic,
  wholeTopicStatus,
  wholeUser,
  wholeUserStatus,
} from "../everything.ts";
import { schemaAsWritten } from "../judge.ts";
import { type Limit, limitsOf } from "../limits.ts";

/** Values within their own limits that a rule over several fields refuses in the company they have here. */
const refusedByRules: Readonly<Record<string, string>> = {
  "spec.storage.ephemeral: true": "must not have both ephemeral: true and a storageClass",
  "spec.listeners[0].type: internal": "only with type nodeport or loadbalancer",
  "spec.listeners[0].type: nodeport": "must have a loadBalancerClass only with type loadbalancer",
  "spec.listeners[0].authentication.oauth.jwksUrl: as long as may be": "must have a jwksUrl that starts with https://",
  "spec.listeners[1].expose.type: cluster-ip": "only with type tlsroute",
  "spec.listeners[1].expose.hostTemplate: as long as may be": "contains {ordinal} or {pod}",
  "spec.listeners[0].loadBalancerSourceRanges[0]: as long as may be": "must be a CIDR range",
  ...Object.fromEntries(
    ["listeners[1]", "http", "console", "monitoring"].flatMap((parent) =>
      ["cidr", "except[0]"].map((field) => [
        `spec.${parent}.networkPolicyPeers[0].ipBlock.${field}: as long as may be`,
        "must be a CIDR range",
      ]),
    ),
  ),
  "spec.networkPolicy.enabled: false": "enable the NetworkPolicy",
  "spec.console.anonymous: ReadWrite": "must not have both anonymous: ReadWrite and readOnly: true",
  "spec.console.plaintext: true": "must not have both tls and plaintext: true",
  "spec.objectStore.credentials.podIdentity: true": "must have either secretName or podIdentity: true",
  "spec.objectStore.encryption.type: AES256": "must have a kmsKeyId only with type aws:kms",
  "spec.restore.source.credentials.podIdentity: true": "must have either secretName or podIdentity: true",
  "spec.restore.source.encryption.type: AES256": "must have a kmsKeyId only with type aws:kms",
  "spec.volumes: no item": "must list the volume of every volume mount",
  "spec.volumeMounts[0].name: as long as may be": "must list the volume of every volume mount",
  "spec.sidecars[0].volumeMounts[0].name: as long as may be": "must list the volume of every volume mount",
  "spec.allowedNamespaces.from: Same": "must have names or a selector if and only if",
  "spec.allowedNamespaces.from: All": "must have names or a selector if and only if",
  ...Object.fromEntries(
    ["operator: Exists", "operator: DoesNotExist", "values: no item"].map((limit) => [
      `spec.allowedNamespaces.selector.matchExpressions[0].${limit}`,
      "if and only if its operator is In or NotIn",
    ]),
  ),
  "spec.authentication.type: Group": "only if authentication.type is Password",
  "spec.authentication.type: None": "only if authentication.type is Password",
  "spec.authentication.type: ServiceAccount": "only if authentication.type is Password",
  "spec.authentication.type: Certificate": "only if authentication.type is Password",
  "spec.acls[0].resource.type: Cluster": "must have a name, unless its type is Cluster",
  "spec.acls[0].host: as long as may be": "must be an address",
};

const sectionOf = (kind: Kind, section: "spec" | "status", whole: Value): Limit[] =>
  limitsOf(schemaAsWritten(kind).properties?.[section] ?? {}, whole, section);

const refusalOf = ({ says, isAllowed, field }: Limit): { refused?: string } => {
  const byRule = refusedByRules[says];
  if (byRule !== undefined) return { refused: byRule };
  return isAllowed ? {} : { refused: field };
};

const specs: readonly [Kind, Value][] = [
  ["Cluster", wholeCluster],
  ["Topic", wholeTopic],
  ["User", wholeUser],
  ["Schema", wholeSchema],
  ["MetadataShard", wholeShard],
];

/** Fields of a Cluster that rules relate to each other. The remaining fields form one more group. */
const GROUPS: readonly (readonly string[])[] = [
  Object.keys(podAdditionFields),
  ["listeners", "http", "security", "authorization", "mirror"],
  ["monitoring", "networkPolicy"],
  ["affinity", "tolerations", "topologySpreadConstraints"],
];
const groupOf = (field: string): number => GROUPS.findIndex((group) => group.includes(field));

/** The API server's time grows with the object, so a case has only the fields of one group. */
function reduced({ says, value }: Limit): Value {
  const field = /^spec\.(\w+)/.exec(says)?.[1];
  if (field === undefined) return value;
  const part = Object.fromEntries(Object.entries(value).filter(([key]) => groupOf(key) === groupOf(field)));
  return groupOf(field) === -1 ? part : cluster(part);
}

/** Keeps the fields of the provider that the case is about, because the providers' fields exclude each other. */
function bucketFor(says: string, { account, ...bucket }: Value): Value {
  const { workloadIdentityProvider, ...secret } = (bucket["credentials"] ?? {}) as Value;
  if (/\.(account:|provider: Azure)/.test(says))
    return { provider: "Azure", account, bucket: "history", credentials: secret };
  if (/\.(workloadIdentityProvider:|provider: GCS)/.test(says)) {
    return { provider: "GCS", bucket: "history", credentials: { podIdentity: true, workloadIdentityProvider } };
  }
  return workloadIdentityProvider === undefined ? bucket : { ...bucket, credentials: secret };
}

const withOneProvider = (says: string, spec: Value): Value =>
  JSON.parse(JSON.stringify(spec), (_, part: Value | null) =>
    part?.["account"] === undefined ? part : bucketFor(says, part),
  ) as Value;

/** A console's `anonymous` and `oidc` exclude each other. */
function withOneLogin(says: string, spec: Value): Value {
  if (!isObject(spec["console"])) return spec;
  const omitted = says.startsWith("spec.console.oidc") ? "anonymous" : "oidc";
  const { [omitted]: _, ...kept } = spec["console"];
  return { ...spec, console: kept };
}

/** A User's `authentication.group` excludes the fields of a user with a password. */
function withOnePrincipal(says: string, spec: Value): Value {
  if (!isObject(spec["authentication"])) return spec;
  const { group, ...authentication } = spec["authentication"];
  if (!says.startsWith("spec.authentication.group")) return { ...spec, authentication };
  return { clusterRef: spec["clusterRef"], authentication: { type: "Group", group } };
}

export const limitCases: readonly CreateCase[] = specs.flatMap(([kind, whole]) =>
  sectionOf(kind, "spec", whole).map((limit) => ({
    says: `${kind} ${limit.says}`,
    kind,
    spec: withOneProvider(limit.says, withOneLogin(limit.says, withOnePrincipal(limit.says, reduced(limit)))),
    ...refusalOf(limit),
  })),
);

export const statusCases: readonly StatusCase[] = (
  [
    ["Cluster", wholeClusterStatus],
    ["Topic", wholeTopicStatus],
    ["User", wholeUserStatus],
    ["Schema", wholeSchemaStatus],
  ] as const
).flatMap(([kind, whole]) =>
  sectionOf(kind, "status", whole).map((limit) => ({
    says: `${kind} ${limit.says}`,
    kind,
    status: limit.value,
    ...refusalOf(limit),
  })),
);
