import type { Metrics } from "#base/metrics.ts";
import type { GroupLag } from "../groups/group-lag.ts";

/** One broker has series for so many pairs of a group and a topic: those that are furthest behind. */
const LAG_SERIES_MAX = 1000;

/**
 * How far consumer groups are behind.
 * @param lags  sorted, the greatest lag first.
 */
export function addGroupMetrics(metrics: Metrics, lags: () => readonly GroupLag[]): void {
  metrics.gauge(
    "tidemark_group_lag_records",
    "Lag of a consumer group or share group on a topic, in records. Reported by the group's coordinator.",
    () =>
      lags()
        .slice(0, LAG_SERIES_MAX)
        .map(({ group, topic, records }) => ({ labels: { group, topic }, value: records })),
  );
  metrics.gauge(
    "tidemark_group_lag_without_series",
    "Number of group-topic pairs omitted from the lag metric, which exports only the 1,000 with the highest lag.",
    () => [{ labels: {}, value: Math.max(0, lags().length - LAG_SERIES_MAX) }],
  );
}
