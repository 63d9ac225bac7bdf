import type { Labels, Metrics, Sample } from "#base/metrics.ts";
import { LOSS_RESULTS } from "#contract/loss-check.ts";
import { addDemotionMetrics } from "./demotion-metrics.ts";
import type { SupervisedController } from "./hosting/supervised-controller.ts";
import { addMirrorReportMetrics } from "./mirror-metrics.ts";
import { addMoveMetrics } from "./move-metrics.ts";
import type { ClusterOverview } from "./ports/cluster-overview.ts";
import { millisecondsOf } from "./resources/duration.ts";
import { DEFAULT_TOPIC_DELETION_DELAY } from "./resources/topic-deletion.ts";
import { addTenantMetrics } from "./tenant-metrics.ts";

/** A cluster whose controller runs here. */
export type MeasuredCluster = Pick<SupervisedController, "cluster" | "lastOverview" | "heap" | "restarts"> &
  Partial<Pick<SupervisedController, "lastTenants">>;

const CONDITIONS = ["starting", "active", "storeUnreachable", "blocked", "recovering", "ended"] as const;

const labelsOf = ({ cluster: { namespace, name } }: MeasuredCluster): Labels => ({
  tidemark_namespace: namespace,
  tidemark_cluster: name,
});

/**
 * The metrics of this operator's controllers, read at each scrape. The labels have long names, because Prometheus
 * setups already use `namespace` and `cluster`.
 */
export function addControllerMetrics(metrics: Metrics, clusters: () => Iterable<MeasuredCluster>): void {
  const each = (measure: (status: ClusterOverview) => number) =>
    function* (): Generator<Sample> {
      for (const cluster of clusters()) yield { labels: labelsOf(cluster), value: measure(cluster.lastOverview) };
    };
  const gauge = (name: string, help: string, measure: (status: ClusterOverview) => number): void =>
    metrics.gauge(name, help, each(measure));

  metrics.gauge("tidemark_controller_condition", "1 for the current state of a cluster's controller.", function* () {
    for (const cluster of clusters()) {
      for (const condition of CONDITIONS) {
        const value = cluster.lastOverview.condition === condition ? 1 : 0;
        yield { labels: { ...labelsOf(cluster), condition }, value };
      }
    }
  });
  gauge(
    "tidemark_controller_epoch",
    "Controller epoch: the number of controllers that the cluster has had.",
    ({ version }) => Math.max(0, version.controllerEpoch),
  );
  metrics.gauge("tidemark_controller_brokers", "Registered brokers, by whether they have a session.", function* () {
    for (const cluster of clusters()) {
      const { brokers } = cluster.lastOverview;
      const fenced = brokers.filter(({ isFenced }) => isFenced).length;
      yield { labels: { ...labelsOf(cluster), state: "alive" }, value: brokers.length - fenced };
      yield { labels: { ...labelsOf(cluster), state: "fenced" }, value: fenced };
    }
  });
  gauge("tidemark_controller_topics", "Topics.", (one) => one.topicCount);
  gauge("tidemark_controller_partitions", "Partitions.", (one) => one.partitions.count);
  gauge(
    "tidemark_controller_partitions_offline",
    "Partitions without a leader.",
    (one) => one.partitions.offline.count,
  );
  gauge(
    "tidemark_controller_partitions_under_replicated",
    "Partitions with out-of-sync replicas, except replicas that a reassignment adds.",
    (one) => one.partitions.underReplicated.count,
  );
  gauge(
    "tidemark_controller_partitions_under_min_isr",
    "Partitions below min.insync.replicas, which reject writes with acks=all.",
    (one) => one.partitions.underMinIsr.count,
  );
  gauge(
    "tidemark_controller_partitions_moving",
    "Partitions that are being reassigned.",
    (one) => one.partitions.reassigning,
  );
  gauge(
    "tidemark_controller_partitions_sharing_node",
    "Partitions with two or more replicas on one node.",
    (one) => one.crowded.count,
  );
  addDamageGauges(gauge);
  addDeletionGauges(gauge);
  addPendingTopicGauge(metrics, clusters);
  addElectionCounters((name, help, measure) => metrics.countersOf(name, help, each(measure)));
  addLossGauge(metrics, clusters);
  const overviews = () => Array.from(clusters(), (one) => ({ labels: labelsOf(one), overview: one.lastOverview }));
  addMoveMetrics(metrics, overviews);
  addDemotionMetrics(metrics, overviews);
  addMirrorReportMetrics(metrics, overviews);
  addTenantMetrics(metrics, () =>
    Array.from(clusters(), (one) => ({ labels: labelsOf(one), tenants: one.lastTenants ?? [] })),
  );
  addHostingMetrics(metrics, clusters);
}

type AddGauge = (name: string, help: string, measure: (status: ClusterOverview) => number) => void;

function addElectionCounters(counter: AddGauge): void {
  counter(
    "tidemark_controller_unclean_elections_total",
    "Unclean leader elections since this controller became active.",
    ({ uncleanElections }) => uncleanElections,
  );
  counter(
    "tidemark_controller_rejected_elections_total",
    "Leaders that this controller chose, and rejected as not entitled to lead. Each is a bug.",
    ({ rejectedElections = 0 }) => rejectedElections,
  );
}

function addDeletionGauges(gauge: AddGauge): void {
  gauge(
    "tidemark_controller_pending_topic_deletions",
    "Topics that will be deleted after spec.topicDeletionDelay, because their Topic resources were deleted.",
    (one) => one.pendingDeletions.count,
  );
  gauge("tidemark_controller_deletions", "Deleted topics whose data is not yet removed.", (one) => one.deletionCount);
}

function addPendingTopicGauge(metrics: Metrics, clusters: () => Iterable<MeasuredCluster>): void {
  const defaultMs = millisecondsOf(DEFAULT_TOPIC_DELETION_DELAY);
  const help =
    "Partitions of a topic that awaits deletion, for the 1,000 earliest deadlines. The delay is default " +
    `(${DEFAULT_TOPIC_DELETION_DELAY}) or custom.`;
  metrics.gauge("tidemark_controller_pending_deletion_partitions", help, function* () {
    for (const one of clusters()) {
      for (const { name, sinceMs, deadlineMs, partitionCount } of one.lastOverview.pendingDeletions.topics) {
        const delay = deadlineMs - sinceMs === defaultMs ? "default" : "custom";
        yield { labels: { ...labelsOf(one), topic: name, delay }, value: partitionCount };
      }
    }
  });
}

function addDamageGauges(gauge: AddGauge): void {
  gauge(
    "tidemark_controller_partitions_damaged",
    "Partitions with a replica that has damaged offsets.",
    (one) => one.partitions.damaged.count,
  );
  gauge(
    "tidemark_controller_partitions_without_intact_copy",
    "Partitions with offsets that no replica can read.",
    (one) => one.partitions.noIntactCopy.count,
  );
}

function addLossGauge(metrics: Metrics, clusters: () => Iterable<MeasuredCluster>): void {
  const help =
    "Partitions with a recent unclean election, by its loss of records: pending (awaited replicas have not " +
    "returned), possible, none. The last two are kept for an hour.";
  metrics.gauge("tidemark_controller_partitions_elected_uncleanly", help, function* () {
    for (const one of clusters()) {
      const { lossResults } = one.lastOverview;
      for (const loss of LOSS_RESULTS) yield { labels: { ...labelsOf(one), loss }, value: lossResults[loss] ?? 0 };
    }
  });
}

function addHostingMetrics(metrics: Metrics, clusters: () => Iterable<MeasuredCluster>): void {
  const heaps = (field: "usedBytes" | "limitBytes") =>
    function* (): Generator<Sample> {
      for (const one of clusters()) if (one.heap !== null) yield { labels: labelsOf(one), value: one.heap[field] };
    };
  metrics.gauge(
    "tidemark_controller_heap_bytes",
    "Heap use in bytes of a controller that has its own thread.",
    heaps("usedBytes"),
  );
  metrics.gauge(
    "tidemark_controller_heap_limit_bytes",
    "Heap limit in bytes of a controller that has its own thread.",
    heaps("limitBytes"),
  );
  const help = "Controller restarts by reason: outOfMemory, standstill (it stalled), bug, requested.";
  metrics.countersOf("tidemark_controller_restarts_total", help, function* () {
    for (const one of clusters()) {
      for (const [reason, value] of Object.entries(one.restarts)) yield { labels: { ...labelsOf(one), reason }, value };
    }
  });
}
