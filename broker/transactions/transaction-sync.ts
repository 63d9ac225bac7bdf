import type { Clock } from "#base/clock.ts";
import { syncTxnPartitions } from "#protocol/apis/32020-sync-txn-partitions.ts";
import type { AskBroker } from "#protocol/question.ts";
import { byTopic } from "./by-topic.ts";
import type { Leader } from "./marker-state.ts";
import { partitionsIn, type TopicPartition } from "./partition-set.ts";
import type { Transaction } from "./transaction-state.ts";

export interface SyncPorts {
  readonly clock: Clock;
  readonly ask: AskBroker;
  leaderOf(at: TopicPartition): Leader;
  /** The topic has `flush.messages=1`. */
  isSyncedTopic(topic: string): boolean;
  /** All in-sync replicas have synced every record that they acknowledged (`PartitionRow.synced`). */
  isSyncedPartition(at: TopicPartition): boolean;
}

/** `failed`: the commit can be retried. `lossy`: a partition may have lost records of the transaction. */
export type SyncResult = "synced" | "failed" | "lossy";

/** Longer than the time after which a leader responds with a timeout. */
const RESPONSE_MS_MAX = 10_000;

/** Decides which transactions must survive a power loss, and syncs their records and offsets (docs/adr/0052). */
export class TransactionSync {
  readonly #ports: SyncPorts;

  constructor(ports: SyncPorts) {
    this.#ports = ports;
  }

  isRequired(transaction: Transaction | null): boolean {
    if (transaction === null) return false;
    for (const topic of transaction.partitions.keys()) if (this.#ports.isSyncedTopic(topic)) return true;
    return false;
  }

  /**
   * Never rejects.
   * @param startedAtMs  by this broker's monotonic clock. Null if another coordinator started the transaction: its
   *   clock may differ, so any lossy election that a leader remembers may have come after the start.
   */
  async syncRecords({ partitions }: Transaction, startedAtMs: number | null): Promise<SyncResult> {
    const ports = this.#ports;
    const ageMs = startedAtMs === null ? Number.MAX_SAFE_INTEGER : Math.ceil(ports.clock.monotonic() - startedAtMs);
    const unsynced = partitionsIn(partitions).filter((at) => !ports.isSyncedPartition(at));
    const byLeader = Map.groupBy(unsynced, (at) => ports.leaderOf(at));
    const results = await Promise.all(
      Array.from(byLeader, async ([leader, led]): Promise<SyncResult> => {
        if (leader === "nobody") return "failed";
        if (leader === "gone") return "synced";
        const asked = await ports.ask(leader, {
          api: syncTxnPartitions,
          version: 0,
          body: { topics: byTopic(led), transactionAgeMs: ageMs },
          timeoutMs: RESPONSE_MS_MAX,
          lane: "transaction syncs",
        });
        if (asked.kind !== "answered" || asked.body.errorCode !== 0) return "failed";
        return asked.body.mayLackRecords ? "lossy" : "synced";
      }),
    );
    return results.find((result) => result !== "synced") ?? "synced";
  }
}
