import { readFileSync } from "node:fs";
import path from "node:path";
import { parseAllDocuments } from "yaml";
import type { ClusterResource, TopicResource } from "../../../operator/specs/custom-resources.ts";
import { securedCluster } from "../../../operator/specs/secured-cluster.ts";
import type { BrokerFacts, TopicFacts } from "../broker-facts.ts";
import { resultsOf } from "../check.ts";
import { KUBERNETES_CHECKS } from "../kubernetes-checks.ts";
import { readResourceFacts } from "../kubernetes-facts.ts";
import { type Report, reportOf } from "../report.ts";

/* doctor's report on examples/production.yaml, from a simulated API server. */

export const textOf = (file: string): string => readFileSync(path.join(import.meta.dirname, "../../..", file), "utf8");
const documentsOf = (file: string): unknown[] => parseAllDocuments(textOf(file)).map((one) => one.toJS());
export const [EXAMPLE, ORDERS] = documentsOf("examples/production.yaml") as [ClusterResource, TopicResource];
const { objectStore, backup } = (documentsOf("examples/backup.yaml")[0] as ClusterResource).spec;

const HEALTHY = {
  ...Object.fromEntries(
    ["Ready", "Reconciled", "RacksKnown", "Secured", "CertificatesValid", "BackupReady"].map((type) => [type, "True"]),
  ),
  Degraded: "False",
};
export const RELEASE = {
  namespace: "system",
  labels: { "helm.sh/chart": "tidemark-0.7.0" },
  annotations: { "meta.helm.sh/release-name": "logs" },
};
export const CPU_LIMIT = { containers: [{ resources: { limits: { cpu: "1" } } }] };

/** How a running cluster differs from the example with a backup. */
export interface Changes {
  readonly spec?: object;
  readonly status?: object;
  /** By type: the status, and optionally a space and the reason. */
  readonly conditions?: Readonly<Record<string, string>>;
  readonly topic?: Partial<TopicFacts>;
  readonly brokers?: Partial<BrokerFacts>;
  readonly brokerPod?: object;
  readonly operator?: object;
  /** By the end of a collection's path: its items, or an HTTP status. An object's path gives the object. */
  readonly api?: Readonly<Record<string, object | number | "silent">>;
}

function clusterOf({ spec, status, conditions }: Changes): ClusterResource {
  const listed = Object.entries({ ...HEALTHY, ...conditions }).map(([type, value]) => {
    const [state, reason = "Reason"] = value.split(" ");
    return { type, status: state, reason, message: "Message." };
  });
  return {
    metadata: { name: "production", namespace: "kafka", generation: 1 },
    spec: { ...EXAMPLE.spec, objectStore, backup, ...spec },
    status: { conditions: listed, observedGeneration: 1, lastHeartbeatTime: new Date().toISOString(), ...status },
  } as unknown as ClusterResource;
}

/** Each node is in its own zone. */
export async function reportWith(changes: Changes): Promise<Report> {
  const resource = securedCluster(clusterOf(changes));
  const { replicas, brokersPerNode = 1 } = resource.spec;
  const nodes = Array.from({ length: replicas }, (_, broker) => `node-${Math.floor(broker / brokersPerNode)}`);
  const pod = { priorityClassName: "system-cluster-critical", containers: [{}] };
  const operator = { spec: { replicas: 2, template: { spec: pod } }, status: { readyReplicas: 2 } };
  const collections: NonNullable<Changes["api"]> = {
    "kafka/pods": nodes.map((nodeName, id) => ({
      metadata: { name: `production-broker-${id}` },
      spec: { nodeName, containers: [{}], ...changes.brokerPod },
    })),
    "kafka/topics": [{ ...ORDERS, metadata: { ...ORDERS.metadata, namespace: "kafka" } }],
    "v1/deployments": [{ metadata: RELEASE, ...operator, ...changes.operator }],
    "system/roles": [{}],
    "v1/flowschemas": [{}],
    "system/prometheusrules": [{}],
    ...changes.api,
  };
  const deadline = new AbortController();
  const ask = async (target: string) => {
    const found = collections[target.split("?")[0]!.split("/").slice(-2).join("/")] ?? [];
    if (found === "silent") return await new Promise<never>(() => setImmediate(() => deadline.abort()));
    if (typeof found === "number") return { status: found, body: {}, message: "forbidden" };
    return { status: 200, body: Array.isArray(found) ? { items: found } : found, message: "" };
  };
  const config = new Map(Object.entries(resource.spec.config ?? {}).map(([key, value]) => [key, String(value)]));
  const orders: TopicFacts = {
    name: "orders",
    assignments: [Array.from({ length: ORDERS.spec.replicationFactor! }, (_, index) => index * brokersPerNode)],
    minIsr: Number(ORDERS.spec.config?.["min.insync.replicas"]),
    unsyncedBy: [],
    allowsUncleanElection: false,
  };
  const facts = {
    ...(await readResourceFacts({ place: { namespace: "kafka", name: "production" }, resource, ask }, deadline.signal)),
    racks: new Map(nodes.entries()),
    topics: [{ ...orders, ...changes.topic }],
    config,
    disks: nodes.map((_, broker) => ({ broker, totalBytes: 100, freeBytes: 50 })),
    ...changes.brokers,
  };
  return reportOf("kafka/production", resultsOf(KUBERNETES_CHECKS, facts));
}

export const notPassed = ({ checks }: Report): string =>
  checks.flatMap(({ name, result }) => (result === "passed" ? [] : `${name} ${result}`)).join(", ");
