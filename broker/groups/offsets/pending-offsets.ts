import { CompactMap } from "#base/compact-map.ts";
import type { TopicPartition } from "./committed-offsets.ts";

/** The partitions for which one group has records in the log that are not committed yet. */
export class PendingOffsets {
  /** Number of such records, by partition. */
  readonly #counts = new CompactMap<string, number>();

  add(at: TopicPartition): void {
    const key = keyOf(at);
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  /** One of the records is committed. */
  remove(at: TopicPartition): void {
    const key = keyOf(at);
    const count = this.#counts.get(key) ?? 0;
    if (count > 1) this.#counts.set(key, count - 1);
    else this.#counts.delete(key);
  }

  has(at: TopicPartition): boolean {
    return this.#counts.size > 0 && this.#counts.has(keyOf(at));
  }
}

const keyOf = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;
