import "./brokers.css";
import { CircleX, TriangleAlert } from "lucide-preact";
import type { VNode } from "preact";
import type { BrokerLoad } from "../../../api/broker-load.ts";
import { exact } from "../../../api/format.ts";
import { Ago, Badge } from "../../ui/values.tsx";

export function BrokerStatus({ broker: { isAlive, sinceMs, outOfSync, damaged } }: { broker: BrokerLoad }): VNode {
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
      <span class="muted">Up</span>
      {warning(outOfSync, "out of sync")}
      {warning(damaged, "damaged")}
    </span>
  );
}
