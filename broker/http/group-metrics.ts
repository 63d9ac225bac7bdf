import type { Metrics } from "#base/metrics.ts";

/** How far a group is behind in a topic. */
export interface GroupLag {
  readonly group: string;
  readonly topic: string;
  /** Of the partitions whose lag is known. Null in place of 0 if there are others. */
  readonly records: number | null;
  readonly unknownPartitions: number;
}

/** One broker has series for so many pairs of a group and a topic: those that are furthest behind. */
const LAG_SERIES_MAX = 1000;

/**
 * How far consumer groups are behind.
 * @param lags  sorted, the greatest lag first.
 */
export function addGroupMetrics(metrics: Metrics, lags: () => readonly GroupLag[]): void {
  const known = (): GroupLag[] => lags().filter(({ records }) => records !== null);
  metrics.gauge(
    "tidemark_group_lag_records",
    "Lag of a consumer group or share group on a topic, in records. Reported by the group's coordinator.",
    () =>
      known()
        .slice(0, LAG_SERIES_MAX)
        .map(({ group, topic, records }) => ({ labels: { group, topic }, value: records! })),
  );
  metrics.gauge(
    "tidemark_group_lag_unknown_partitions",
    "Partitions whose lag is unknown, for up to 1,000 group-topic pairs. The lag metric is then a minimum, or absent.",
    () =>
      lags()
        .filter(({ unknownPartitions }) => unknownPartitions > 0)
        .slice(0, LAG_SERIES_MAX)
        .map(({ group, topic, unknownPartitions }) => ({ labels: { group, topic }, value: unknownPartitions })),
  );
  metrics.gauge(
    "tidemark_group_lag_without_series",
    "Number of group-topic pairs omitted from the lag metric, which exports only the 1,000 with the highest lag.",
    () => [{ labels: {}, value: Math.max(0, known().length - LAG_SERIES_MAX) }],
  );
}
