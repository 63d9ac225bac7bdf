import type { Metrics } from "#base/metrics.ts";
import type { WalOptions, WriteAheadLog } from "../storage/wal/write-ahead-log.ts";

const LATENCY_BOUNDS_SECONDS = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1];

/** @returns the observer of the commits. */
export function addWalMetrics(
  metrics: Metrics,
  wal: Pick<WriteAheadLog, "usage">,
): NonNullable<WalOptions["onCommitted"]> {
  metrics.gauge("tidemark_wal_size_bytes", "Size of the write-ahead log. 0 while the broker has none.", () => [
    { labels: {}, value: wal.usage?.sizeBytes ?? 0 },
  ]);
  metrics.gauge(
    "tidemark_wal_fill_ratio",
    "Part of the write-ahead log that cannot be reused yet. At 1, commits wait until segments are synced.",
    () => [{ labels: {}, value: wal.usage?.fill ?? 0 }],
  );
  metrics.gauge(
    "tidemark_wal_queued_bytes",
    "Commits of the write-ahead log that wait for the disk. " +
      "The broker slows its producers at 16 commits, or fewer if it has little memory.",
    () => [{ labels: {}, value: wal.usage?.queuedBytes ?? 0 }],
  );
  const latencySeconds = metrics.histogram("tidemark_wal_commit_duration_seconds", {
    help: "Time to write and sync one commit of the write-ahead log. Its count is the number of commits.",
    bounds: LATENCY_BOUNDS_SECONDS,
  });
  const written = metrics.counter(
    "tidemark_wal_written_bytes_total",
    "Bytes that commits have written to the write-ahead log, with their padding.",
  );
  return ({ sizeBytes, durationMs }) => {
    latencySeconds.observe(durationMs / 1000);
    written.add(sizeBytes);
  };
}
