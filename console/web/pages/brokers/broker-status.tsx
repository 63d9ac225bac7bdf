import "./brokers.css";
import { CircleX, TriangleAlert } from "lucide-preact";
import type { VNode } from "preact";
import type { BrokerLoad } from "../../../api/broker-load.ts";
import { capitalized, exact } from "../../../api/format.ts";
import { Ago, Badge } from "../../ui/values.tsx";

export function BrokerStatus({ broker }: { broker: BrokerLoad }): VNode {
  const { isAlive, sinceMs, outOfSync, damaged, degradation } = broker;
  if (!isAlive) {
    return (
      <span class="broker-badges">
        <Badge tone="bad">
          <CircleX size={12} aria-hidden="true" />
          Down
        </Badge>
        {sinceMs !== null && (
          <span class="muted">
            <Ago atMs={sinceMs} />
          </span>
        )}
      </span>
    );
  }
  const warning = (count: number, text: string): VNode | false =>
    count > 0 && (
      <Badge tone="warning">
        <TriangleAlert size={12} aria-hidden="true" />
        {exact(count)} {text}
      </Badge>
    );
  return (
    <span class="broker-badges">
      {degradation === undefined ? (
        <span class="muted">Up</span>
      ) : (
        <Badge tone="warning">{capitalized(degradation.state)}</Badge>
      )}
      {warning(outOfSync, "out of sync")}
      {warning(damaged, "damaged")}
    </span>
  );
}
