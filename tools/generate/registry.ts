import { addWaitMetrics } from "../../broker/waits/wait-metrics.ts";
import { addSyncMetrics } from "../../broker/http/sync-metrics.ts";
import { addWalMetrics } from "../../broker/http/wal-metrics.ts";
import { addScrubMetrics } from "../../broker/http/scrub-metrics.ts";
import type { Registry } from "prom-client";
import { registerMetrics } from "#adapters/metrics-registry.ts";
import { processMetrics } from "#adapters/process-metrics.ts";
import { addCertificateMetrics } from "#adapters/tls/certificate-metrics.ts";
import type { Credentials } from "#adapters/tls/credentials.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { type BrokerId, FIRST_OFFSET, NO_TOPIC_ID, type TimestampMs } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { MetricFamily, Metrics } from "#base/metrics.ts";
import { NO_QUOTAS } from "#contract/quotas.ts";
import type { UserRow } from "#contract/users.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { StateMemory } from "../../broker/client-state/state-memory.ts";
import { addFetchSessionMetrics } from "../../broker/fetch-sessions/fetch-sessions.ts";
import { addDeadLetterMetrics, addShareMetrics, ShareCounts } from "../../broker/groups/share/delivery/share-counts.ts";
import { handlers } from "../../broker/handlers/table.ts";
import { ApiMetrics } from "../../broker/http/api/api-metrics.ts";
import { schemaCacheCounters } from "../../broker/http/api/registry/schema-cache.ts";
import { addCleanerMetrics } from "../../broker/http/cleaner-metrics.ts";
import { addDamageMetrics } from "../../broker/http/damage-metrics.ts";
import { addGroupMetrics } from "../../broker/http/group-metrics.ts";
import { addTransactionMetrics } from "../../broker/http/transaction-metrics.ts";
import { addOutageMetrics } from "../../broker/http/outage-metrics.ts";
import { addPageMetrics } from "../../broker/http/pages.ts";
import { addMirrorMetrics } from "../../broker/http/mirror-metrics.ts";
import { addReplicaMetrics, type MeasuredReplica } from "../../broker/http/replica-metrics.ts";
import { addStableOffsetMetrics } from "../../broker/http/stable-offset-metrics.ts";
import { DiskSpace } from "../../broker/quotas/disk-space.ts";
import { ClientQuotas } from "../../broker/quotas/client-quotas.ts";
import { DEFAULT_HEAP_BYTES, RequestMemory } from "../../broker/quotas/request-memory.ts";
import { CleanerFigures } from "../../broker/replication/cleanup/log-cleaner.ts";
import { addRackMetrics, RackTraffic } from "../../broker/replication/rack-traffic.ts";
import { TopicTraffic } from "../../broker/replication/topic-traffic.ts";
import { AccessControl } from "../../broker/security/access-control.ts";
import { addOauthMetrics } from "../../broker/security/oauth/token-issuers.ts";
import { ServerMetrics } from "../../broker/server/server-metrics.ts";
import { addSetAsideMetrics } from "../../broker/set-aside/set-aside-metrics.ts";
import { addBackupMetrics, BackupFigures } from "../../broker/backup/backup-metrics.ts";
import { MeasuredStore } from "../../broker/remote/store/measured-store.ts";
import { addTieringMetrics } from "../../broker/tiering/tiering-metrics.ts";
import { addControllerMetrics, type MeasuredCluster } from "../../operator/cluster-metrics.ts";
import { type MeasuredOperator, OperatorMetrics } from "../../operator/metrics.ts";
import { NO_USAGE } from "../../operator/ports/tenant-overview.ts";
import { brokerWith, overviewWith, SLOW_DISK } from "../../operator/reconcilers/testing/fake-controls.ts";
import { addResourceMetrics } from "../../operator/resource-metrics.ts";
import { addSecurityMetrics } from "../../operator/security-metrics.ts";

/** One family of metrics as a process of ours shows it. */
export interface Known {
  readonly name: string;
  readonly type: "counter" | "gauge" | "histogram";
  readonly help: string;
  readonly labels: readonly string[];
  readonly from: "broker" | "operator";
}

/** A broker with one partition and one of everything that is counted, so that every label shows. */
function brokerMetrics(): Metrics {
  const metrics = new Metrics();
  const apis = handlers.map(({ api }) => api);
  const server = new ServerMetrics(metrics, { apis, connections: () => 1 });
  server.answered(0, { latencyMs: 1, errorCode: 6 });
  const replica = {
    topic: "orders",
    partition: 0,
    role: "leader",
    rowOrNull: { isr: [0], replicas: [0], minIsr: 1, leader: 0 },
    highWatermark: 1,
    log: { logEnd: 1, logStart: 0, sizeBytes: 100 },
    leadership: { slowestEnd: 1 },
  } as unknown as MeasuredReplica;
  addFetchSessionMetrics(metrics, { size: 1, partitionCount: 1, evictions: 0 });
  const rackTraffic = new RackTraffic(0 as BrokerId, { broker: () => undefined });
  addRackMetrics(metrics, { fetch: rackTraffic, replication: rackTraffic });
  addShareMetrics(metrics, { size: 1, table: { lockCount: 1, counts: new ShareCounts() } });
  const waiting = [{ group: "g", topic: "t", cause: "TopicMissing", records: 1 }];
  addDeadLetterMetrics(metrics, { waiting, writtenCount: 1 });
  addReplicaMetrics(metrics, { replicas: () => [replica], traffics: () => [["orders", new TopicTraffic()]] });
  const lag = { sourceHighWatermark: FIRST_OFFSET, lagRecords: 0, lagMs: 0, heartbeatAgeMs: 0 };
  addMirrorMetrics(metrics, {
    topics: () => [{ mirror: { sourceClusterId: "source", sourceTopicId: NO_TOPIC_ID, state: "copying" } }],
    copies: () => [{ topic: "orders", partition: 0, ...lag }],
  });
  const repair = { repairedRanges: 0, repairedBytes: 0, failedAttempts: 0, skippedRanges: 0 };
  addDamageMetrics(metrics, { replicas: () => [], damageFoundCount: 0, logConflictCount: 0 }, repair);
  addOutageMetrics(metrics, { stalled: { count: 0 }, suspension: { count: 0 }, context: { produceTimeoutCount: 0 } });
  addSetAsideMetrics(metrics, { summary: null, failureCount: 0 });
  addSyncMetrics(metrics, () => 0, { limitedMs: 0 });
  addWalMetrics(metrics, { usage: null })({ sizeBytes: 1, durationMs: 1 });
  addWaitMetrics(metrics, { waits: new Map([[0 as BrokerId, 0]]), demotion: { reason: "Requested", sinceMs: 0 } });
  addScrubMetrics(metrics, { figures: { bytesRead: 0, verifiedAtMs: 0 }, nowMs: () => 0 });
  addStableOffsetMetrics(metrics, { replicas: () => [], nowMs: () => 0 });
  new ApiMetrics(metrics, { readers: () => 1 }).answered("GET", "/topics", 200);
  schemaCacheCounters(metrics);
  new StateMemory({ clock: nodeClock, logger: silent }, 1).addMetrics(metrics);
  addCleanerMetrics(metrics, new CleanerFigures());
  addGroupMetrics(metrics, () => [{ group: "shop", topic: "orders", records: 1, unknownPartitions: 1 }]);
  addTransactionMetrics(metrics, { partitions: [], timedOutCount: 0, nowMs: () => 0 });
  const user = { name: "", verifiers: {}, owner: { namespace: "billing" } } as UserRow;
  const tenants = { security: { users: new Map([["", user]]) }, totalQuotas: { namespace: "shop", limits: [] } };
  const quotas = new ClientQuotas(nodeClock, () => NO_QUOTAS, undefined, tenants);
  quotas.note("producer_byte_rate", 1);
  quotas.addMetrics(metrics);
  new RequestMemory(DEFAULT_HEAP_BYTES).addMetrics(metrics);
  const nobody = async (): Promise<null> => null;
  const ofDisk = {
    me: 0 as BrokerId,
    look: nobody,
    freeBytesMin: () => 0,
    others: () => new Map(),
    onChange: () => {},
  };
  new DiskSpace({ clock: nodeClock, logger: silent }, quotas, ofDisk).addMetrics(metrics);
  addOauthMetrics(metrics, { keyCounts: () => [{ issuer: "kubernetes", count: 1 }] });
  new AccessControl(
    { logger: silent, metrics },
    { superUsers: [], mode: "Enforce", security: () => null, topicByName: () => undefined },
  );
  addPageMetrics(metrics, () => null);
  const credentials = { validFromMs: 0, validToMs: 1 } as unknown as Credentials;
  addCertificateMetrics(metrics, [["internal", { current: credentials }]], () => 0);
  addStoreMetrics(metrics);
  return metrics;
}

/** Only a broker with an object store has these. */
function addStoreMetrics(metrics: Metrics): void {
  new MeasuredStore({ location: "" } as ObjectStore, { metrics, onError: () => {} });
  const leader = { remoteBytes: 0, lagBytes: 0, lagMs: 0, badSegments: 0 };
  addTieringMetrics(metrics, {
    isAvailable: () => true,
    partitions: () => [{ topic: "orders", localBytes: 0, isCheckingStore: false, leader }],
    figures: () => ({ badObjects: 0, repairedObjects: 0, cachedBytes: 0 }),
  });
  const window = { fromMs: 0 as TimestampMs, toMs: 0 as TimestampMs };
  addBackupMetrics(metrics, { failures: () => ({}), ageMs: () => 0, window: () => window, uploadedBytes: () => 0 });
  new BackupFigures(metrics).onFailure("StoreUnavailable");
}

function overviewWithAllSeries(): MeasuredCluster["lastOverview"] {
  const broker = 0 as BrokerId;
  const rates = { bytesInPerSecond: 0, bytesOutPerSecond: 0, eventLoopUtilization: 0 };
  return {
    ...overviewWith({ brokers: [brokerWith(broker, { demotion: SLOW_DISK })] }),
    suspects: [{ ...SLOW_DISK, broker, obstacle: "Disabled" }],
    pendingDeletions: { count: 1, topics: [{ name: "", resource: "", partitionCount: 1, sinceMs: 0, deadlineMs: 0 }] },
    mirrorReport: { isCurrent: true, issueCounts: {} },
    startedMoves: { healing: 0, drain: 0, rebalance: 0, load: 0, diskUsage: 0 },
    healing: {
      afterMs: 0,
      brokers: [{ broker, replicas: 1, remainingMs: 0 }],
      movingPartitions: 0,
      queuedPartitions: 0,
      blocked: [{ reason: "NoSpareBroker", partitions: 1, message: "" }],
    },
    balancing: {
      state: "balanced",
      message: "",
      brokers: [{ broker, sizeBytes: 0, disk: null, ...rates }],
      imbalancePercent: { size: 0, traffic: 0 },
      remainingPartitions: 0,
      hotPartitions: [],
    },
  };
}

/** The metrics that an operator with one cluster shows of it. */
function clusterMetrics(): Metrics {
  const metrics = new Metrics();
  const totalQuotas = { producer_byte_rate: 1, consumer_byte_rate: 1 };
  const limits = { maxPartitions: 1, maxStorageBytes: 1, totalQuotas };
  const cluster: MeasuredCluster = {
    cluster: { namespace: "shop", name: "log" },
    lastOverview: overviewWithAllSeries(),
    lastTenants: [{ namespace: "billing", limits, usage: NO_USAGE }],
    heap: { usedBytes: 0, limitBytes: 0 },
    restarts: { outOfMemory: 0, standstill: 0, bug: 0, requested: 0 },
  };
  addControllerMetrics(metrics, () => [cluster]);
  addSecurityMetrics(metrics, () => [{ cluster: cluster.cluster, protection: "tls", isEnforced: true, isLost: false }]);
  const status = {
    conditions: [
      { type: "Stalled", status: "True", reason: "RollFailed" },
      { type: "BackupReady", status: "True", reason: "BackingUp" },
    ],
  };
  addResourceMetrics(metrics, (kind) => [{ apiVersion: "", kind, metadata: cluster.cluster, status }]);
  return metrics;
}

/** What the operator tells of itself. */
function operatorRegistry(): Registry {
  const registry = processMetrics();
  const operator: MeasuredOperator = {
    isLeader: () => true,
    clusters: async () => [],
    resources: () => [],
    protections: () => [],
    memoryShare: () => 0,
    watchStalenessMs: () => [["Topic", 0]],
    queueDepths: () => [["topic", 0]],
  };
  new OperatorMetrics(operator, { registry, controllers: [] });
  // Without a cluster, these families have no series that would show their labels.
  for (const { name } of clusterMetrics().read()) registry.removeSingleMetric(name);
  return registry;
}

const labelsIn = (samples: Iterable<{ readonly labels: object }>): string[] =>
  [...new Set(Array.from(samples, ({ labels }) => Object.keys(labels)).flat())].filter((label) => label !== "le");

function familiesOf(registry: Registry, metrics: Metrics): Omit<Known, "from">[] {
  registerMetrics(registry, metrics);
  // prom-client's types omit `labelNames`.
  type Registered = MetricFamily | (Omit<Known, "from" | "labels"> & { labelNames: string[] });
  return (registry.getMetricsAsArray() as unknown as Registered[]).map((metric) => {
    const { name, type, help } = metric;
    return { name, type, help, labels: metric instanceof MetricFamily ? labelsIn(metric.samples) : metric.labelNames };
  });
}

/** Every family that brokers and operator show, by the code that makes them. */
export function knownMetrics(): Known[] {
  const sources = [
    ["broker", familiesOf(processMetrics("."), brokerMetrics())],
    ["operator", familiesOf(operatorRegistry(), clusterMetrics())],
  ] as const;
  const read = sources.flatMap(([from, families]) => families.map((family) => ({ ...family, from })));
  return read.sort((a, b) => (a.from + a.name < b.from + b.name ? -1 : 1));
}

/** Names of the series of a family, as queries name them. */
export const seriesOf = ({ name, type }: Known): string[] =>
  type === "histogram" ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name];

/** The labels of a cluster. The page states once which metrics have them. */
const CLUSTER_LABELS: readonly string[] = ["tidemark_namespace", "tidemark_cluster"];

const isOfCluster = ({ labels }: Known): boolean => CLUSTER_LABELS.every((label) => labels.includes(label));

/** A row states its type only if the type does not follow from the name. */
function tableOf(metrics: readonly Known[]): string {
  const rows = metrics.map((metric) => {
    const { name, type, help } = metric;
    const labels = metric.labels.filter((label) => !(isOfCluster(metric) && CLUSTER_LABELS.includes(label)));
    const selector = labels.length === 0 ? "" : `{${labels.join(", ")}}`;
    const mark = type === (name.endsWith("_total") ? "counter" : "gauge") ? "" : ` (${type})`;
    return `| \`${name}${selector}\`${mark} | ${help} |\n`;
  });
  return `| metric and labels | description |\n|---|---|\n${rows.join("")}`;
}

/** The tables of docs/reference/metrics.md. Metrics of both processes are listed once. */
export function metricsTables(known: readonly Known[]): string {
  const isShared = (one: Known): boolean => known.some(({ name, from }) => name === one.name && from !== one.from);
  const only = (from: Known["from"]): Known[] => known.filter((one) => one.from === from && !isShared(one));
  const shared = known.filter((one) => one.from === "broker" && isShared(one));
  // The heap metrics are Tidemark's own, although they have the prefix of Prometheus' process metrics.
  const runtime = shared.filter(({ name }) => /^(nodejs_|process_(?!heap_))/.test(name));
  return [
    `## Broker\n${tableOf(only("broker"))}`,
    `## Operator\n${tableOf(only("operator").filter((one) => !isOfCluster(one)))}`,
    "### For each Cluster",
    "These metrics of the operator also have the labels `tidemark_namespace` and `tidemark_cluster`.\n",
    tableOf(only("operator").filter(isOfCluster)),
    `## Broker and operator\n${tableOf(shared.filter((one) => !runtime.includes(one)))}`,
    "Both also export the standard process and Node.js metrics of prom-client; event loop percentiles cover the time " +
      "since the last scrape:",
    `${runtime.map(({ name }) => `\`${name}\``).join(", ")}.\n`,
  ].join("\n");
}
