import type { Metrics } from "#base/metrics.ts";
import { recordStates } from "./record-runs-state.ts";
import type { AcquiredRecords } from "./share-partition-state.ts";
import type { StateBatch } from "./share-state-store.ts";

const countOf = ({ firstOffset, lastOffset }: { firstOffset: number; lastOffset: number }): number =>
  lastOffset - firstOffset + 1;

/** What share groups have done with records on this broker. */
export class ShareCounts {
  delivered = 0;
  redelivered = 0;
  /** Records that no member could process: archived after as many deliveries as the group allows. */
  givenUp = 0;

  noteDelivery(acquired: readonly AcquiredRecords[]): void {
    for (const records of acquired) {
      this.delivered += countOf(records);
      if (records.deliveryCount > 1) this.redelivered += countOf(records);
    }
  }

  noteChanges(changes: readonly StateBatch[], deliveriesMax: number): void {
    for (const change of changes) {
      const isLast = change.deliveryCount >= deliveriesMax;
      if (isLast && change.deliveryState === recordStates.archived) this.givenUp += countOf(change);
    }
  }
}

/** The sessions of a broker, with the partitions that they read. */
interface Counted {
  readonly size: number;
  readonly table: { readonly lockCount: number; readonly counts: Readonly<ShareCounts> };
}

/** Metrics of share groups. */
export function addShareMetrics(metrics: Metrics, sessions: Counted): void {
  const { counts } = sessions.table;
  const gauge = (name: string, help: string, read: () => number): void =>
    metrics.gauge(name, help, () => [{ labels: {}, value: read() }]);
  gauge("tidemark_share_sessions", "Members of share groups that read from this broker.", () => sessions.size);
  const locks = "Records that members of share groups have, and have not acknowledged yet.";
  gauge("tidemark_share_locked_records", locks, () => sessions.table.lockCount);
  metrics.counterOf("tidemark_share_delivered_records_total", "Records given to share groups.", () => counts.delivered);
  metrics.counterOf(
    "tidemark_share_redelivered_records_total",
    "Records given to share groups again: released, timed out, or of a member that has gone.",
    () => counts.redelivered,
  );
  metrics.counterOf(
    "tidemark_share_given_up_records_total",
    "Records given to a share group as often as its limit allows, without success: the group gets them no more.",
    () => counts.givenUp,
  );
}
