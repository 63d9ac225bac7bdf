import type { Metrics } from "#base/metrics.ts";

export function addSyncMetrics(metrics: Metrics, oldestAgeMs: () => number): void {
  metrics.gauge(
    "tidemark_unsynced_age_seconds",
    "Age of the oldest record that the broker has written and not synced to disk. 0 if there is none.",
    () => [{ labels: {}, value: oldestAgeMs() / 1000 }],
  );
}
