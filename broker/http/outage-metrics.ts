import type { Metrics } from "#base/metrics.ts";

interface Measured {
  readonly stalled: { readonly count: number };
  readonly suspension: { readonly count: number };
  readonly context: { readonly produceTimeoutCount: number };
}

export function addOutageMetrics(metrics: Metrics, of: Measured): void {
  // The Java client disconnects just before the broker's timeout, so the count of error responses misses its timeouts.
  metrics.counterOf(
    "tidemark_produce_timeouts_total",
    "Appended batches that were not acknowledged within their request's timeout, even if the client has disconnected.",
    () => of.context.produceTimeoutCount,
  );
  metrics.gauge(
    "tidemark_stalled_partitions",
    "Partitions led by this broker that cannot commit while no controller can change their ISR. They reject acks=all.",
    () => [{ labels: {}, value: of.stalled.count }],
  );
  metrics.gauge(
    "tidemark_suspended_partitions",
    "Replicas that serve no clients, because this broker has lost the controller and is replaced or reaches no peer.",
    () => [{ labels: {}, value: of.suspension.count }],
  );
}
