import { CompactMap } from "#base/compact-map.ts";
import type { Offset } from "#base/ids.ts";
import type { CommittedOffset } from "../group-records.ts";

/** A partition, with its topic's name. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/**
 * An offset with the place of its record in the coordinator's log. Of one key the record with the last place counts.
 */
export interface PlacedOffset extends CommittedOffset {
  readonly place: Offset;
}

/** The committed offsets of one group. */
export class CommittedOffsets {
  readonly #topics = new CompactMap<string, CompactMap<number, PlacedOffset>>();

  get isEmpty(): boolean {
    return this.#topics.size === 0;
  }

  get({ topic, partition }: TopicPartition): PlacedOffset | undefined {
    return this.#topics.get(topic)?.get(partition);
  }

  hasTopic(topic: string): boolean {
    return this.#topics.has(topic);
  }

  topics(): string[] {
    return [...this.#topics.keys()];
  }

  of(topic: string): ReadonlyMap<number, PlacedOffset> {
    return this.#topics.get(topic) ?? NONE;
  }

  set({ topic, partition }: TopicPartition, value: PlacedOffset): void {
    let partitions = this.#topics.get(topic);
    if (partitions === undefined) {
      partitions = new CompactMap();
      this.#topics.set(topic, partitions);
    }
    partitions.set(partition, value);
  }

  delete({ topic, partition }: TopicPartition): void {
    const partitions = this.#topics.get(topic);
    partitions?.delete(partition);
    if (partitions?.size === 0) this.#topics.delete(topic);
  }

  /** The partitions whose offset matches. */
  matching(matches: (topic: string, value: CommittedOffset) => boolean): TopicPartition[] {
    return [...this.entries()].filter(([{ topic }, value]) => matches(topic, value)).map(([at]) => at);
  }

  /** Place of the first record that has one of these offsets; infinity without offsets. */
  get firstPlace(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const partitions of this.#topics.values()) {
      for (const { place } of partitions.values()) if (place < first) first = place;
    }
    return first;
  }

  /** All offsets, as they are when the iterator gets there. */
  *entries(): Generator<[TopicPartition, PlacedOffset]> {
    for (const [topic, partitions] of this.#topics) {
      for (const [partition, value] of partitions) yield [{ topic, partition }, value];
    }
  }
}

const NONE: ReadonlyMap<number, PlacedOffset> = new Map();
