import type { Metrics } from "#base/metrics.ts";
import type { CleanerFigures } from "../replication/cleanup/log-cleaner.ts";

/** Metrics of log compaction, summed over the cleaners of local logs and of remote segments. */
export function addCleanerMetrics(metrics: Metrics, ...cleaners: readonly Readonly<CleanerFigures>[]): void {
  const sum = (name: keyof CleanerFigures): number => cleaners.reduce((total, figures) => total + figures[name], 0);
  const counter = metrics.counterOf.bind(metrics);
  const gauge = (name: string, help: string, measure: () => number): void =>
    metrics.gauge(name, help, () => [{ labels: {}, value: measure() }]);
  counter("tidemark_cleaner_runs_total", "Log compaction passes, counted per partition.", () => sum("runs"));
  counter("tidemark_cleaner_failures_total", "Log compaction passes that failed.", () => sum("failures"));
  counter("tidemark_cleaner_read_bytes_total", "Bytes read by log compaction.", () => sum("bytesRead"));
  counter("tidemark_cleaner_removed_bytes_total", "Bytes reclaimed by log compaction.", () =>
    Math.max(0, sum("bytesRemoved")),
  );
  gauge(
    "tidemark_cleaner_max_dirty_ratio",
    "Highest dirty ratio (0 to 1) of any partition at the log cleaner's last check.",
    () => Math.max(...cleaners.map(({ dirtyRatioMax }) => dirtyRatioMax)),
  );
  gauge(
    "tidemark_cleaner_uncleanable_partitions",
    "Partitions whose last compaction failed, and that the log cleaner skips until its next retry.",
    () => sum("uncleanable"),
  );
}
