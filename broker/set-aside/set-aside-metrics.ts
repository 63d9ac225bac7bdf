import type { Metrics } from "#base/metrics.ts";
import type { SetAsideRecords } from "./set-aside-records.ts";

/** The metrics have no labels: `tidemark set-aside list` names the partitions. */
export function addSetAsideMetrics(
  metrics: Metrics,
  setAside: Pick<SetAsideRecords, "summary" | "failureCount">,
): void {
  metrics.gauge(
    "tidemark_set_aside_copies",
    "Copies of possibly committed records that this broker has set aside.",
    () => [{ labels: {}, value: setAside.summary?.copies ?? 0 }],
  );
  metrics.gauge("tidemark_set_aside_bytes", "Size of the records that this broker has set aside.", () => [
    { labels: {}, value: setAside.summary?.sizeBytes ?? 0 },
  ]);
  metrics.countersOf(
    "tidemark_set_aside_failures_total",
    "Failed attempts to set records aside. The replica stays out of sync until an attempt succeeds.",
    () => [{ labels: {}, value: setAside.failureCount }],
  );
}
