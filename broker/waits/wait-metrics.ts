import type { Metrics } from "#base/metrics.ts";
import type { WaitReporter } from "./wait-reporter.ts";

export function addWaitMetrics(metrics: Metrics, reporter: Pick<WaitReporter, "waits" | "demotion">): void {
  metrics.gauge(
    "tidemark_disk_wait_seconds",
    "Longest wait in the last 500 ms for a write, or for an fsync that a commit awaits. Unfinished ones count too.",
    () => [{ labels: {}, value: (reporter.waits.get("disk") ?? 0) / 1000 }],
  );
  metrics.gauge(
    "tidemark_peer_wait_seconds",
    "Longest wait in the last 500 ms for another broker to acknowledge records or to accept a replication stream.",
    () =>
      [...reporter.waits]
        .filter(([target]) => target !== "disk")
        .map(([peer, waitMs]) => ({ labels: { peer: String(peer) }, value: waitMs / 1000 })),
  );
  metrics.gauge("tidemark_broker_demoted", "1 while this broker is demoted, with the reason. Otherwise absent.", () =>
    reporter.demotion === undefined ? [] : [{ labels: { reason: reporter.demotion.reason }, value: 1 }],
  );
}
