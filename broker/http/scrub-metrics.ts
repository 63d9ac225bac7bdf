import type { Metrics } from "#base/metrics.ts";

/** What the metrics use of the scrub. */
export interface MeasuredScrub {
  readonly figures: { readonly bytesRead: number; readonly verifiedAtMs: number | null };
  /** Unix time. */
  nowMs(): number;
}

export function addScrubMetrics(metrics: Metrics, measured: MeasuredScrub): void {
  const { figures } = measured;
  metrics.countersOf("tidemark_scrub_read_bytes_total", "Bytes of segments that the scrub has verified.", () => [
    { labels: {}, value: figures.bytesRead },
  ]);
  metrics.gauge(
    "tidemark_scrub_age_seconds",
    "Time since the last complete pass of the scrub began. Absent while the scrub is disabled.",
    () =>
      figures.verifiedAtMs === null ? [] : [{ labels: {}, value: (measured.nowMs() - figures.verifiedAtMs) / 1000 }],
  );
}
