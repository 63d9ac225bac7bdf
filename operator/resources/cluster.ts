import Type, { type Static } from "typebox";
import { brokerConfigKeys } from "#contract/config-keys.ts";
import { backupNeedsStore, backupSchema } from "./backup.ts";
import { balancingSchema } from "./balancing.ts";
import { rules } from "./cel.ts";
import {
  routesNeedTls,
  secretsAreEncrypted,
  securitySchema,
  requiresAuthenticatingListener,
} from "./cluster-security.ts";
import { clusterStatusSchema } from "./cluster-status.ts";
import { consoleSchema } from "./console.ts";
import { demotedBrokersSchema } from "./demotion.ts";
import {
  API_VERSION,
  BROKERS_MAX,
  CLUSTER_NAME_LENGTH_MAX,
  CLUSTER_NAME_PATTERN,
  closed,
  clusterName,
  metadata,
  namespaceName,
  onKubernetes,
} from "./fields.ts";
import { healingDelayIsValid } from "./healing.ts";
import { httpPortIsFree, httpSchema } from "./http-api.ts";
import { configSchema, numberIn, numberOf } from "./kafka-config.ts";
import { annotationsSchema, labelKey, labelsSchema } from "./label-fields.ts";
import { advertisedPortsFit, listenersSchema } from "./listeners.ts";
import { mirrorNeedsRegistry, mirrorSchema } from "./mirror.ts";
import { namespaceSelectorSchema } from "./namespace-selector.ts";
import { peersNeedPolicy, peersSchema } from "./network-peers.ts";
import { objectStoreSchema } from "./object-store.ts";
import { podAdditionFields, podAdditionRules } from "./pod-additions.ts";
import { podFields } from "./pod-fields.ts";
import { ENTRIES_MAX, grantSchema } from "./permissions.ts";
import { restoreSchema } from "./restore.ts";
import { authorizationSchema } from "./security.ts";
import { storageSchema, volumesStay } from "./storage.ts";
import { adoptionSchema, limitsSchema } from "./tenants.ts";
import { topicDeletionDelaySchema } from "./topic-deletion.ts";

interface AllowedNamespaces {
  readonly from?: string;
  readonly names?: readonly string[];
  readonly selector?: object;
}

const allowedNamespacesSchema = closed(
  {
    from: Type.Optional(
      Type.Enum(["Same", "All", "Names"], {
        type: "string",
        default: "Same",
        description:
          "Same: only the Cluster's namespace. All: every namespace. Names: the Cluster's namespace, those in " +
          "names, and those that selector matches.",
      }),
    ),
    names: Type.Optional(
      Type.Array(namespaceName("Name of a namespace."), {
        maxItems: 256,
        description: "Additional namespaces, for from: Names.",
        "x-kubernetes-list-type": "set",
      }),
    ),
    selector: Type.Optional(namespaceSelectorSchema),
    access: Type.Optional(
      Type.Array(grantSchema, {
        maxItems: ENTRIES_MAX,
        description:
          "Resources on which Users of other namespaces may have ACLs, besides their own prefixes and topics, and " +
          "the topics that are shared with them.",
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
    description: "Namespaces whose Topics and Users may refer to this Cluster.",
    ...onKubernetes,
    ...rules({
      rule:
        "(has(self.from) && self.from == 'Names') == " +
        "((has(self.names) && size(self.names) > 0) || has(self.selector))",
      message: "must have names or a selector if and only if from is Names; add one of them, or remove them",
      holds: ({ from, names = [], selector }: AllowedNamespaces) =>
        (from === "Names") === (names.length > 0 || selector !== undefined),
    }),
  },
);

const enabledByDefault = (description: string) =>
  closed(
    {
      enabled: Type.Optional(Type.Boolean({ default: true, description: "Whether the operator creates this object." })),
    },
    { description, default: { enabled: true }, ...onKubernetes },
  );

const monitoringSchema = closed(
  {
    podMonitor: Type.Optional(
      closed(
        {
          enabled: Type.Optional(
            Type.Boolean({ default: false, description: "Whether the operator creates this object." }),
          ),
          labels: Type.Optional(labelsSchema("Labels by which Prometheus selects the PodMonitor.")),
          annotations: Type.Optional(annotationsSchema("Annotations of the PodMonitor.")),
        },
        { description: "PodMonitor for the brokers; requires the Prometheus operator." },
      ),
    ),
    networkPolicyPeers: peersSchema(
      "Sources that may scrape metrics on port 8081, besides the brokers and the operator. If omitted, pods of any " +
        "namespace with the label app.kubernetes.io/name: prometheus.",
    ),
  },
  { description: "Monitoring of the brokers.", ...onKubernetes },
);

const DEFAULT_FACTOR = "default.replication.factor";

const specSchema = closed(
  {
    replicas: Type.Integer({
      minimum: 1,
      maximum: BROKERS_MAX,
      format: "int32",
      description: "Number of brokers; at least the highest replication factor of a topic (status.minimumReplicas).",
    }),
    brokersPerNode: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: BROKERS_MAX,
        format: "int32",
        description:
          "Number of brokers that share a node. They are added, restarted and removed together, and the replicas " +
          "of a partition are kept on different nodes. If omitted, brokers are spread over nodes where possible.",
      }),
    ),
    balancing: Type.Optional(balancingSchema),
    demotedBrokers: Type.Optional(demotedBrokersSchema),
    storage: Type.Optional(storageSchema),
    objectStore: Type.Optional(objectStoreSchema),
    backup: Type.Optional(backupSchema),
    restore: Type.Optional(restoreSchema),
    mirror: Type.Optional(mirrorSchema),
    security: Type.Optional(
      securitySchema(
        "Secure: TLS, client authentication and ACL authorization are on, unless a listener overrides them. Open: " +
          "they are on only where configured. Defaults to the chart's clusterSecurity (normally Secure) at the time " +
          "the Cluster was created.",
      ),
    ),
    listeners: Type.Optional(listenersSchema),
    http: Type.Optional(httpSchema),
    console: Type.Optional(consoleSchema),
    authorization: Type.Optional(authorizationSchema),
    config: Type.Optional(configSchema("Broker configuration, with Kafka's keys.", brokerConfigKeys)),
    rack: Type.Optional(
      closed(
        { topologyKey: labelKey("Node label whose value is the rack, such as topology.kubernetes.io/zone.") },
        {
          description:
            "Rack awareness: spreads the replicas of a partition over racks. Requires rbac.nodes: true in the " +
            "chart, unless pods carry their node's label.",
          ...onKubernetes,
        },
      ),
    ),
    ...podFields,
    ...podAdditionFields,
    podDisruptionBudget: Type.Optional(
      enabledByDefault("PodDisruptionBudget for the brokers: allows draining one node at a time."),
    ),
    networkPolicy: Type.Optional(
      enabledByDefault(
        "NetworkPolicy: the listeners admit all sources, the HTTP API those of the listeners, and port 8081 only " +
          "brokers, the operator and Prometheus. networkPolicyPeers in listeners, http and monitoring replace these " +
          "sources.",
      ),
    ),
    monitoring: Type.Optional(monitoringSchema),
    topicDeletionDelay: Type.Optional(topicDeletionDelaySchema),
    allowedNamespaces: Type.Optional({ ...allowedNamespacesSchema, default: { from: "Same" } }),
  },
  {
    description: "Desired state of the cluster.",
    ...rules(
      {
        rule: "has(self.storage)",
        message: "must have storage: {size: 10Gi}, or storage: {ephemeral: true} for data that is deleted with its pod",
      },
      {
        rule: "!has(self.brokersPerNode) || self.brokersPerNode < 1 || self.replicas % self.brokersPerNode == 0",
        message: "must have replicas that are a multiple of brokersPerNode, so that every node is full",
        holds: ({ replicas, brokersPerNode = 1 }: { replicas: number; brokersPerNode?: number }) =>
          brokersPerNode < 1 || replicas % brokersPerNode === 0,
      },
      { ...advertisedPortsFit },
      { ...httpPortIsFree },
      { ...requiresAuthenticatingListener },
      { ...secretsAreEncrypted },
      routesNeedTls,
      peersNeedPolicy,
      backupNeedsStore,
      mirrorNeedsRegistry,
      healingDelayIsValid,
      ...podAdditionRules,
      {
        rule: `${numberIn("self.config", DEFAULT_FACTOR, "0")} <= self.replicas`,
        message: `must have at least as many replicas as config ${DEFAULT_FACTOR}; lower that key or raise replicas`,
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
    metadata: metadata(clusterName("Name of the Cluster; its Services are named after it.")),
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
          "starting with a letter, because its Services are named after it; choose another name",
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
