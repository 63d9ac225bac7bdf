import { type BrokerId, NO_BROKER, partitionKey } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { MetadataImage } from "../../../broker/control/metadata-image.ts";
import type { PlayedBroker } from "./played-broker.ts";

/** A real follower catches up with one partition after the other, so its return takes many commits. */
const PROPOSALS_MAX = 25;
const PROPOSE_AGAIN_MS = 2000;

/** What the leaders of a played cluster do by themselves: they take replicas that have returned into the ISR. */
export class PlayedLeaders {
  readonly #image: MetadataImage;
  readonly #brokers: readonly PlayedBroker[];
  /** Partitions with a replica outside the ISR. */
  readonly #short = new Set<string>();
  /** Those of them that have a leader and no pending proposal. A step must not visit all 100,000 of a recovery. */
  readonly #due = new Map<string, PartitionRow>();
  /** Pending proposals, the oldest first. */
  readonly #proposed = new Map<string, { readonly row: PartitionRow; readonly atMs: number }>();
  #attempts = 0;

  constructor(image: MetadataImage, brokers: readonly PlayedBroker[]) {
    this.#image = image;
    this.#brokers = brokers;
  }

  get areAllInSync(): boolean {
    return this.#short.size === 0;
  }

  onChange(rows: readonly PartitionRow[]): void {
    for (const row of rows) {
      const isShort = row.isr.length < row.replicas.length || row.uncompared !== undefined;
      if (!isShort && this.areAllInSync) continue;
      const key = partitionKey(row);
      this.#proposed.delete(key);
      if (isShort) this.#short.add(key);
      else this.#short.delete(key);
      if (isShort && row.leader !== NO_BROKER) this.#due.set(key, row);
      else this.#due.delete(key);
    }
  }

  /** Sends the next few proposals. */
  step(): void {
    const nowMs = performance.now();
    for (const [key, { row, atMs }] of this.#proposed) {
      if (nowMs - atMs < PROPOSE_AGAIN_MS) break;
      this.#proposed.delete(key);
      this.#due.set(key, row);
    }
    let count = 0;
    for (const [key, row] of this.#due) {
      const returned = row.replicas.find(
        (id) => (!row.isr.includes(id) || row.uncompared?.includes(id) === true) && this.#follows(id),
      );
      if (returned === undefined) continue;
      this.#due.delete(key);
      this.#proposed.set(key, { row, atMs: nowMs });
      this.propose(row, [...new Set([...row.isr, returned])]);
      if (++count === PROPOSALS_MAX) return;
    }
  }

  propose(
    { topicId, partition, leader, leaderEpoch, partitionEpoch, uncompared: compared }: PartitionRow,
    members: readonly BrokerId[],
  ): void {
    const isr = members.map((broker) => ({ broker, brokerEpoch: this.#image.broker(broker)!.epoch }));
    const attempt = ++this.#attempts;
    this.#brokers[leader]?.send({
      type: "isrProposal",
      topicId,
      partition,
      leaderEpoch,
      partitionEpoch,
      isr,
      compared,
      attempt,
    });
  }

  #follows(id: BrokerId): boolean {
    return this.#brokers[id]?.isRegistered === true && this.#image.broker(id)?.isShuttingDown === false;
  }
}
