import type { Metrics } from "#base/metrics.ts";
import type { CleanerFigures } from "../replication/cleanup/log-cleaner.ts";

/** Metrics of log compaction. */
export function addCleanerMetrics(metrics: Metrics, figures: Readonly<CleanerFigures>): void {
  const counter = (name: string, help: string, measure: () => number): void =>
    metrics.countersOf(name, help, () => [{ labels: {}, value: measure() }]);
  const gauge = (name: string, help: string, measure: () => number): void =>
    metrics.gauge(name, help, () => [{ labels: {}, value: measure() }]);
  counter("tidemark_cleaner_runs_total", "Log compaction passes, counted per partition.", () => figures.runs);
  counter("tidemark_cleaner_failures_total", "Log compaction passes that failed.", () => figures.failures);
  counter("tidemark_cleaner_read_bytes_total", "Bytes read by log compaction.", () => figures.bytesRead);
  counter("tidemark_cleaner_removed_bytes_total", "Bytes reclaimed by log compaction.", () =>
    Math.max(0, figures.bytesRemoved),
  );
  gauge(
    "tidemark_cleaner_max_dirty_ratio",
    "Highest dirty ratio (0 to 1) of any partition at the log cleaner's last check.",
    () => figures.dirtyRatioMax,
  );
  gauge(
    "tidemark_cleaner_uncleanable_partitions",
    "Partitions whose last compaction failed, and that the log cleaner skips until its next retry.",
    () => figures.uncleanable,
  );
}
