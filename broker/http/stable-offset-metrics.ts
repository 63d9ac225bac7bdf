import type { Metrics } from "#base/metrics.ts";

/** The state of a partition on this broker that shows whether a transaction blocks its consumers. */
interface Held {
  readonly role: string;
  readonly highWatermark: number;
  /** `read_committed` consumers read up to here: the first offset of the oldest open transaction. */
  readonly lastStableOffset: number;
}

interface Stall {
  readonly offset: number;
  readonly sinceMs: number;
}

/**
 * How long an open transaction has blocked `read_committed` consumers from reading committed records. Each scrape
 * compares the partitions with the previous scrape, so the metric adds no cost to appends.
 */
export function addStableOffsetMetrics(
  metrics: Metrics,
  { replicas, nowMs }: { readonly replicas: () => Iterable<Held>; readonly nowMs: () => number },
): void {
  let seen = new Map<Held, Stall>();
  metrics.gauge(
    "tidemark_stable_offset_standstill_seconds",
    "Longest time that one open transaction has blocked read_committed consumers of a partition led by this broker.",
    () => {
      const now = nowMs();
      const stalls = new Map<Held, Stall>();
      let longestMs = 0;
      for (const replica of replicas()) {
        if (replica.role !== "leader") continue;
        const { highWatermark, lastStableOffset: offset } = replica;
        if (offset >= highWatermark) continue;
        const before = seen.get(replica);
        const stall = before?.offset === offset ? before : { offset, sinceMs: now };
        stalls.set(replica, stall);
        longestMs = Math.max(longestMs, now - stall.sinceMs);
      }
      seen = stalls;
      return [{ labels: {}, value: longestMs / 1000 }];
    },
  );
}
