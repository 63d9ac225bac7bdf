import type { Metrics } from "#base/metrics.ts";
import type { GroupLag } from "../groups/group-lag.ts";

/** One broker has series for so many pairs of a group and a topic: those that are furthest behind. */
export const LAG_SERIES_MAX = 1000;

/**
 * How far consumer groups are behind.
 * @param lags  sorted, the greatest lag first.
 */
export function addGroupMetrics(metrics: Metrics, lags: () => readonly GroupLag[]): void {
  metrics.gauge(
    "tidemark_group_lag_records",
    "Records of a topic that a consumer or share group has yet to finish; told by its coordinator.",
    () =>
      lags()
        .slice(0, LAG_SERIES_MAX)
        .map(({ group, topic, records }) => ({ labels: { group, topic }, value: records })),
  );
  metrics.gauge(
    "tidemark_group_lag_without_series",
    "Groups and topics beyond those that are furthest behind, which have no series of their own.",
    () => [{ labels: {}, value: Math.max(0, lags().length - LAG_SERIES_MAX) }],
  );
}
