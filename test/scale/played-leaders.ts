import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { MetadataImage } from "../../broker/control/metadata-image.ts";
import type { PlayedBroker } from "./played-broker.ts";

/** A real follower catches up with one partition after the other, so its return takes many commits. */
const PROPOSALS_MAX = 25;
const PROPOSE_AGAIN_MS = 2000;

/** What the leaders of a played cluster do by themselves: they take replicas that have returned into the ISR. */
export class PlayedLeaders {
  readonly #image: MetadataImage;
  readonly #brokers: readonly PlayedBroker[];
  /** Partitions with a replica outside the ISR. */
  readonly #short = new Map<string, { readonly row: PartitionRow; dueAtMs: number }>();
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
      if (row.isr.length < row.replicas.length || row.uncompared !== undefined)
        this.#short.set(partitionKey(row), { row, dueAtMs: 0 });
      else if (this.#short.size > 0) this.#short.delete(partitionKey(row));
    }
  }

  /** Sends the next few proposals. */
  step(): void {
    const nowMs = performance.now();
    let count = 0;
    for (const entry of this.#short.values()) {
      const { row } = entry;
      const returned = row.replicas.find(
        (id) => (!row.isr.includes(id) || row.uncompared?.includes(id) === true) && this.#follows(id),
      );
      if (returned === undefined || entry.dueAtMs > nowMs) continue;
      entry.dueAtMs = nowMs + PROPOSE_AGAIN_MS;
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
