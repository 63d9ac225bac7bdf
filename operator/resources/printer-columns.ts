/** A column of `kubectl get`; `priority` 1: only with `-o wide`. */
export interface PrinterColumn {
  readonly name: string;
  readonly type: "string" | "integer" | "date";
  readonly jsonPath: string;
  readonly description?: string;
  readonly priority?: number;
}

const age: PrinterColumn = { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" };
const underReplicated: PrinterColumn = {
  name: "Under-replicated",
  type: "integer",
  jsonPath: ".status.underReplicatedPartitions",
  description: "Under-replicated partitions",
};
const offline: PrinterColumn = {
  name: "Offline",
  type: "integer",
  jsonPath: ".status.offlinePartitions",
  description: "Partitions without a leader",
};
const condition = (type: string, part: "status" | "reason" | "message"): string =>
  `.status.conditions[?(@.type=="${type}")].${part}`;
const status: PrinterColumn = { name: "Status", type: "string", jsonPath: condition("Reconciled", "message") };

export const clusterColumns: readonly PrinterColumn[] = [
  { name: "Brokers", type: "integer", jsonPath: ".status.replicas", description: "Number of brokers" },
  { name: "Ready", type: "integer", jsonPath: ".status.readyReplicas", description: "Number of ready brokers" },
  underReplicated,
  offline,
  {
    name: "Security",
    type: "string",
    jsonPath: condition("Secured", "reason"),
    description: "Security that the brokers require of clients",
  },
  status,
  {
    name: "Heartbeat",
    type: "date",
    jsonPath: ".status.lastHeartbeatTime",
    description: "Age of the status, which is stale after two minutes",
  },
  age,
  { name: "Wanted", type: "integer", jsonPath: ".spec.replicas", priority: 1 },
  { name: "Progress", type: "string", jsonPath: condition("Progressing", "message"), priority: 1 },
  { name: "Operator", type: "string", jsonPath: ".status.version", priority: 1 },
  { name: "Version", type: "string", jsonPath: ".status.brokerVersion", priority: 1 },
  { name: "Bootstrap", type: "string", jsonPath: ".status.bootstrap", priority: 1 },
];

export const topicColumns: readonly PrinterColumn[] = [
  { name: "Cluster", type: "string", jsonPath: ".spec.clusterRef.name" },
  { name: "Partitions", type: "integer", jsonPath: ".status.partitions", description: "Number of partitions" },
  { name: "RF", type: "integer", jsonPath: ".status.replicationFactor", description: "Replication factor" },
  { name: "Ready", type: "string", jsonPath: condition("Ready", "status") },
  underReplicated,
  offline,
  status,
  age,
  { name: "Topic name", type: "string", jsonPath: ".status.topicName", priority: 1 },
  { name: "Topic ID", type: "string", jsonPath: ".status.topicId", priority: 1 },
  { name: "Cluster namespace", type: "string", jsonPath: ".spec.clusterRef.namespace", priority: 1 },
];

export const userColumns: readonly PrinterColumn[] = [
  { name: "Cluster", type: "string", jsonPath: ".spec.clusterRef.name" },
  { name: "Username", type: "string", jsonPath: ".status.username", description: "Name in Kafka" },
  {
    name: "Secret",
    type: "string",
    jsonPath: ".status.binding.name",
    description: "Secret with the client's connection settings",
  },
  { name: "Ready", type: "string", jsonPath: condition("Ready", "status") },
  status,
  age,
  { name: "Authentication", type: "string", jsonPath: ".spec.authentication.type", priority: 1 },
  { name: "Cluster namespace", type: "string", jsonPath: ".spec.clusterRef.namespace", priority: 1 },
];

export const schemaColumns: readonly PrinterColumn[] = [
  { name: "Cluster", type: "string", jsonPath: ".spec.clusterRef.name" },
  { name: "Subject", type: "string", jsonPath: ".status.subject", description: "Name in the registry" },
  { name: "Version", type: "integer", jsonPath: ".status.latestVersion", description: "Last registered version" },
  { name: "ID", type: "integer", jsonPath: ".status.latestId", description: "Id of that version's schema" },
  { name: "Ready", type: "string", jsonPath: condition("Ready", "status") },
  status,
  age,
  { name: "Type", type: "string", jsonPath: ".spec.schemaType", priority: 1 },
  { name: "Compatibility", type: "string", jsonPath: ".status.compatibility", priority: 1 },
  { name: "Cluster namespace", type: "string", jsonPath: ".spec.clusterRef.namespace", priority: 1 },
];

export const metadataShardColumns: readonly PrinterColumn[] = [
  { name: "Kind", type: "string", jsonPath: ".spec.kind" },
  { name: "Epoch", type: "integer", jsonPath: ".spec.controllerEpoch" },
  { name: "Sequence", type: "integer", jsonPath: ".spec.sequence" },
  age,
  { name: "Writer", type: "string", jsonPath: ".spec.writer", priority: 1 },
];
