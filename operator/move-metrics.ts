import type { Labels, Metrics, Sample } from "#base/metrics.ts";
import type { BrokerLoad } from "#contract/balancing.ts";
import type { ClusterOverview } from "./ports/cluster-overview.ts";

type Measure = (overview: ClusterOverview) => readonly Sample[] | undefined;
type Gauge = (name: string, help: string, measure: Measure) => void;

const samplesBy = (label: string, values: Readonly<Record<string, number>>): Sample[] =>
  Object.entries(values).map(([name, value]) => ({ labels: { [label]: name }, value }));

/** The metrics of healing and balancing. A cluster has them only while its controller is active. */
export function addMoveMetrics(
  metrics: Metrics,
  clusters: () => Iterable<{ readonly labels: Labels; readonly overview: ClusterOverview }>,
): void {
  const each = (measure: Measure) =>
    function* (): Generator<Sample> {
      for (const { labels, overview } of clusters()) {
        for (const one of measure(overview) ?? []) yield { labels: { ...labels, ...one.labels }, value: one.value };
      }
    };
  const gauge: Gauge = (name, help, measure) => metrics.gauge(name, help, each(measure));
  metrics.countersOf(
    "tidemark_controller_moves_total",
    "Automatic moves started or changed by this controller, by cause: healing, drain, rebalance, load, diskUsage.",
    each(({ startedMoves = {} }) => samplesBy("cause", startedMoves)),
  );
  addHealingGauges(gauge);
  addBalanceGauges(gauge);
}

function addHealingGauges(gauge: Gauge): void {
  gauge(
    "tidemark_controller_healing_wait_seconds",
    "Time until the replicas of a broker that went down are due for healing.",
    ({ healing }) =>
      healing?.afterMs === null
        ? []
        : healing?.brokers.map((one) => ({ labels: { broker: `${one.broker}` }, value: one.remainingMs / 1000 })),
  );
  gauge(
    "tidemark_controller_healing_partitions",
    "Partitions that are being healed, by state: moving, queued.",
    ({ healing }) =>
      healing && samplesBy("state", { moving: healing.movingPartitions, queued: healing.queuedPartitions }),
  );
  gauge(
    "tidemark_controller_healing_blocked_partitions",
    "Partitions that cannot be healed, by reason. Absent while there are none.",
    ({ healing }) => healing?.blocked.map(({ reason, partitions }) => ({ labels: { reason }, value: partitions })),
  );
}

const trafficOf = ({ broker, bytesInPerSecond, bytesOutPerSecond }: BrokerLoad): Sample => ({
  labels: { broker: `${broker}` },
  value: bytesInPerSecond + bytesOutPerSecond,
});

function addBalanceGauges(gauge: Gauge): void {
  gauge(
    "tidemark_controller_balancing_state",
    "1 for the state of continuous balancing: disabled, measuring, balanced, moving, coolingDown, paused, blocked.",
    ({ balancing }) => balancing && samplesBy("state", { [balancing.state]: 1 }),
  );
  gauge(
    "tidemark_controller_balancing_remaining_partitions",
    "Partitions that the current balancing plan is moving or has yet to move.",
    ({ balancing }) => balancing && [{ labels: {}, value: balancing.remainingPartitions }],
  );
  gauge(
    "tidemark_controller_imbalance_ratio",
    "How far the highest broker exceeds the mean (0.1 is 10 %), by resource: size, traffic.",
    ({ balancing }) =>
      samplesBy("resource", balancing?.imbalancePercent ?? {}).map((one) => ({ ...one, value: one.value / 100 })),
  );
  gauge(
    "tidemark_controller_broker_traffic_bytes_per_second",
    "A broker's average traffic in both directions, with replication and without reassignments.",
    ({ balancing }) => balancing?.brokers.map(trafficOf),
  );
  gauge(
    "tidemark_controller_hot_partitions",
    "Partitions with more traffic than a broker's even share; at most 10.",
    ({ balancing }) => balancing && [{ labels: {}, value: balancing.hotPartitions.length }],
  );
}
