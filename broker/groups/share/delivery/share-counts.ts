import type { Metrics } from "#base/metrics.ts";
import type { LetterWriter } from "./dead-letter-queue.ts";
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

  noteGivenUp(change: StateBatch): void {
    this.givenUp += countOf(change);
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
  gauge("tidemark_share_sessions", "Share group members that fetch from this broker.", () => sessions.size);
  const locks = "Records that share group members have acquired and not yet acknowledged.";
  gauge("tidemark_share_locked_records", locks, () => sessions.table.lockCount);
  metrics.counterOf(
    "tidemark_share_delivered_records_total",
    "Records delivered to share groups.",
    () => counts.delivered,
  );
  metrics.counterOf(
    "tidemark_share_redelivered_records_total",
    "Records redelivered to share groups after a release, a lock timeout or the departure of a member.",
    () => counts.redelivered,
  );
  metrics.counterOf(
    "tidemark_share_given_up_records_total",
    "Records archived because they reached the share group's delivery count limit. They are not delivered again.",
    () => counts.givenUp,
  );
}

export function addDeadLetterMetrics(metrics: Metrics, writer: Pick<LetterWriter, "waiting" | "writtenCount">): void {
  metrics.counterOf(
    "tidemark_share_dead_letters_total",
    "Dead letters that this broker has written for share groups.",
    () => writer.writtenCount,
  );
  metrics.gauge(
    "tidemark_share_waiting_dead_letters",
    "Records that a share group no longer delivers, and whose dead letters cannot be written.",
    () =>
      Array.from(
        Map.groupBy(writer.waiting, ({ cause }) => cause),
        ([cause, waiting]) => ({
          labels: { cause },
          value: waiting.reduce((sum, { records }) => sum + records, 0),
        }),
      ),
  );
}
