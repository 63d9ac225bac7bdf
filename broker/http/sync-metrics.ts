import type { Metrics } from "#base/metrics.ts";
import type { SyncDelays } from "../storage/write/sync-delays.ts";

export function addSyncMetrics(
  metrics: Metrics,
  oldestAgeMs: () => number,
  delays: Pick<SyncDelays, "limitedMs">,
): void {
  metrics.gauge(
    "tidemark_unsynced_age_seconds",
    "Age of the oldest record that the broker has written and not synced to disk. 0 if there is none.",
    () => [{ labels: {}, value: oldestAgeMs() / 1000 }],
  );
  metrics.counterOf(
    "tidemark_sync_limited_seconds_total",
    "Time in which synced writes waited 50 ms or longer for fsyncs, or the write-ahead log slowed the producers.",
    () => delays.limitedMs / 1000,
  );
}
