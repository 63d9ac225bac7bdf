import Type, { type Static } from "typebox";
import { brokerConfigKeys } from "#contract/config-keys.ts";
import { rules } from "./cel.ts";
import { secretsAreEncrypted, securitySchema, somebodyCanLogIn } from "./cluster-security.ts";
import { clusterStatusSchema } from "./cluster-status.ts";
import {
  API_VERSION,
  CLUSTER_NAME_LENGTH_MAX,
  CLUSTER_NAME_PATTERN,
  closed,
  clusterName,
  metadata,
  namespaceName,
  onKubernetes,
} from "./fields.ts";
import { httpPortIsFree, httpSchema } from "./http-api.ts";
import { configSchema, numberIn, numberOf } from "./kafka-config.ts";
import { annotationsSchema, labelKey, labelsSchema } from "./label-fields.ts";
import { advertisedPortsFit, listenersSchema } from "./listeners.ts";
import { podFields } from "./pod-fields.ts";
import { ENTRIES_MAX, grantSchema } from "./rights.ts";
import { authorizationSchema } from "./security.ts";
import { storageSchema, volumesStay } from "./storage.ts";
import { adoptionSchema, limitsSchema } from "./tenants.ts";

interface AllowedNamespaces {
  readonly from?: string;
  readonly names?: readonly string[];
}

const allowedNamespacesSchema = closed(
  {
    from: Type.Optional(
      Type.Enum(["Same", "All", "Names"], {
        type: "string",
        default: "Same",
        description: "Same: the Cluster's own namespace. All: any. Names: its own and those in names.",
      }),
    ),
    names: Type.Optional(
      Type.Array(namespaceName("Name of a namespace."), {
        maxItems: 256,
        description: "Namespaces besides the Cluster's own, for from: Names.",
        "x-kubernetes-list-type": "set",
      }),
    ),
    access: Type.Optional(
      Type.Array(grantSchema, {
        maxItems: ENTRIES_MAX,
        description:
          "What Users of other namespaces may have rights on, " +
          "besides the topics that Topics of their namespace have made.",
      }),
    ),
    adoption: Type.Optional(
      Type.Array(adoptionSchema, {
        maxItems: ENTRIES_MAX,
        description:
          "Existing topics that Topics of other namespaces may adopt, besides those that their namespace created.",
      }),
    ),
    limits: Type.Optional(
      Type.Array(limitsSchema, {
        maxItems: ENTRIES_MAX,
        description:
          "Limits of other namespaces. Each limit comes from the first entry that sets it; " +
          "entries that name the namespace take precedence.",
      }),
    ),
  },
  {
    description: "Namespaces whose Topics and Users may name this Cluster.",
    ...onKubernetes,
    ...rules({
      rule: "(has(self.from) && self.from == 'Names') == (has(self.names) && size(self.names) > 0)",
      message: "must have names if, and only if, it says from: Names; add names, or remove them",
      holds: ({ from, names = [] }: AllowedNamespaces) => (from === "Names") === names.length > 0,
    }),
  },
);

const enabledByDefault = (description: string) =>
  closed(
    { enabled: Type.Optional(Type.Boolean({ default: true, description: "Whether there is one." })) },
    { description, default: { enabled: true }, ...onKubernetes },
  );

const monitoringSchema = closed(
  {
    podMonitor: Type.Optional(
      closed(
        {
          enabled: Type.Optional(Type.Boolean({ default: false, description: "Whether there is one." })),
          labels: Type.Optional(labelsSchema("Labels by which Prometheus selects it.")),
          annotations: Type.Optional(annotationsSchema("Annotations of it.")),
        },
        { description: "PodMonitor of the brokers; needs the Prometheus operator." },
      ),
    ),
  },
  { description: "Monitoring of the brokers.", ...onKubernetes },
);

const DEFAULT_FACTOR = "default.replication.factor";

const specSchema = closed(
  {
    replicas: Type.Integer({
      minimum: 1,
      maximum: 100,
      format: "int32",
      description: "Number of brokers; at least the highest replication factor of a topic (status.minimumReplicas).",
    }),
    brokersPerNode: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: 100,
        format: "int32",
        description:
          "Brokers that share a node: they are added, restarted and removed together, and the replicas of a " +
          "partition are kept on different nodes. Left out: brokers spread over nodes as far as possible.",
      }),
    ),
    storage: Type.Optional(storageSchema),
    security: Type.Optional(
      securitySchema(
        "Secure: clients connect by TLS and log in, and ACLs count, unless a listener says otherwise. Open: only " +
          "where a listener says so. Left out: Open; or what the chart's value clusterSecurity was when the Cluster " +
          "was made.",
      ),
    ),
    listeners: Type.Optional(listenersSchema),
    http: Type.Optional(httpSchema),
    authorization: Type.Optional(authorizationSchema),
    config: Type.Optional(configSchema("Kafka's configuration keys of brokers.", brokerConfigKeys)),
    rack: Type.Optional(
      closed(
        { topologyKey: labelKey("Label of the nodes that names the rack, such as topology.kubernetes.io/zone.") },
        {
          description:
            "Spreads the replicas of a partition over racks. Needs rbac.nodes: true in the chart, " +
            "unless pods have the label of their node.",
          ...onKubernetes,
        },
      ),
    ),
    ...podFields,
    podDisruptionBudget: Type.Optional(enabledByDefault("PodDisruptionBudget of the brokers: one node at a time.")),
    networkPolicy: Type.Optional(
      enabledByDefault("NetworkPolicy: Kafka and HTTP API open to all, port 8081 to brokers, operator and Prometheus."),
    ),
    monitoring: Type.Optional(monitoringSchema),
    allowedNamespaces: Type.Optional({ ...allowedNamespacesSchema, default: { from: "Same" } }),
  },
  {
    description: "What the cluster shall be.",
    ...rules(
      {
        rule: "has(self.storage)",
        message: "must have storage: {size: 10Gi}, or storage: {ephemeral: true} for data that goes with its pod",
      },
      {
        rule: "!has(self.brokersPerNode) || self.brokersPerNode < 1 || self.replicas % self.brokersPerNode == 0",
        message: "must have replicas that fill whole nodes; make replicas a multiple of brokersPerNode",
        holds: ({ replicas, brokersPerNode = 1 }: { replicas: number; brokersPerNode?: number }) =>
          brokersPerNode < 1 || replicas % brokersPerNode === 0,
      },
      { ...advertisedPortsFit },
      { ...httpPortIsFree },
      { ...somebodyCanLogIn },
      { ...secretsAreEncrypted },
      {
        rule: `${numberIn("self.config", DEFAULT_FACTOR, "0")} <= self.replicas`,
        message: `must have at least as many replicas as config ${DEFAULT_FACTOR}; lower that or raise replicas`,
        holds: ({ replicas, config }: { replicas: number; config?: Record<string, string> }) =>
          (numberOf(config, DEFAULT_FACTOR) ?? 0) <= replicas,
      },
    ),
  },
);

export const clusterSchema = Type.Object(
  {
    apiVersion: Type.Literal(API_VERSION),
    kind: Type.Literal("Cluster"),
    metadata: metadata(clusterName("Name of the Cluster, from which its Services get theirs.")),
    spec: specSchema,
    status: Type.Optional(clusterStatusSchema),
  },
  {
    additionalProperties: false,
    description: "A set of brokers that form one cluster.",
    ...rules(
      {
        rule:
          `self.metadata.name.size() <= ${CLUSTER_NAME_LENGTH_MAX} && ` +
          `self.metadata.name.matches(r'${CLUSTER_NAME_PATTERN}')`,
        message:
          `must have a metadata.name of at most ${CLUSTER_NAME_LENGTH_MAX} lower-case letters, digits and '-', ` +
          "beginning with a letter: its Services are named after it; choose another name",
      },
      {
        // Only whoever lowers replicas is held: status may pass it by, and must never lock the object.
        rule:
          "!has(self.status) || !has(self.status.minimumReplicas) || self.spec.replicas >= oldSelf.spec.replicas || " +
          "self.spec.replicas >= self.status.minimumReplicas",
        message:
          "spec.replicas must be at least status.minimumReplicas, the highest replication factor of a topic; " +
          "lower the replicationFactor of those topics or delete them first",
      },
      ...volumesStay,
    ),
  },
);

export type Cluster = Static<typeof clusterSchema>;
export type ClusterSpec = Static<typeof specSchema>;
