import type { Metrics, Sample } from "#base/metrics.ts";
import type { ProtectionState } from "./reconcilers/cluster/security/protection-states.ts";

/** What running brokers require of clients. A standby watches the same objects, so the series survive a failover. */
export function addSecurityMetrics(metrics: Metrics, states: () => Iterable<ProtectionState>): void {
  const samples = (field: "isEnforced" | "isLost") =>
    function* (): Generator<Sample> {
      for (const { cluster, protection, [field]: isSet } of states()) {
        const labels = { tidemark_namespace: cluster.namespace, tidemark_cluster: cluster.name, protection };
        yield { labels, value: isSet ? 1 : 0 };
      }
    };
  metrics.gauge(
    "tidemark_cluster_protection_enforced",
    "1 while every broker requires tls, authentication or authorization of every client.",
    samples("isEnforced"),
  );
  metrics.gauge(
    "tidemark_cluster_protection_lost",
    "1 while a broker runs without a protection that vanished from the spec without an explicit instruction.",
    samples("isLost"),
  );
}
