import type { TopicId } from "#base/ids.ts";

/** Partitions by topic. A topic without partitions is left out. */
export type Partitions = ReadonlyMap<TopicId, ReadonlySet<number>>;

type TopicPartitions = { readonly topicId: TopicId; readonly partitions: readonly number[] };

export const partitionsOf = (list: readonly TopicPartitions[]): Partitions =>
  new Map(list.map((topic) => [topic.topicId, new Set(topic.partitions)]));

export const listOf = (partitions: Partitions): TopicPartitions[] =>
  [...partitions].map(([topic, numbers]) => ({ topicId: topic, partitions: [...numbers] }));

/** What an assignor knows of a member. */
export interface Subscriber {
  readonly id: string;
  readonly instanceId: string | null;
  readonly topics: ReadonlySet<TopicId>;
  /** What was meant for the member last. */
  readonly partitions: Partitions;
}

/**
 * Shares all partitions out among members that are subscribed to their topic. Answers the partitions of each member by
 * its id. Topics that do not exist are not in `partitionCounts`.
 */
export type Assignor = (
  members: readonly Subscriber[],
  partitionCounts: ReadonlyMap<TopicId, number>,
) => ReadonlyMap<string, Partitions>;

/** Partitions that are being shared out. */
export class Shares {
  readonly #partitions = new Map<string, Map<TopicId, Set<number>>>();
  readonly #counts = new Map<string, number>();

  constructor(members: readonly Subscriber[]) {
    for (const { id } of members) this.#partitions.set(id, new Map());
  }

  get all(): ReadonlyMap<string, Partitions> {
    return this.#partitions;
  }

  countOf(member: string): number {
    return this.#counts.get(member) ?? 0;
  }

  /** The partitions of one topic that a member has. */
  of(member: string, topic: TopicId): ReadonlySet<number> {
    return this.#partitions.get(member)?.get(topic) ?? NONE;
  }

  give(member: string, topic: TopicId, partition: number): void {
    const topics = this.#partitions.get(member)!;
    const partitions = topics.get(topic) ?? new Set<number>();
    topics.set(topic, partitions);
    partitions.add(partition);
    this.#counts.set(member, this.countOf(member) + 1);
  }

  take(member: string, topic: TopicId, partition: number): void {
    const topics = this.#partitions.get(member)!;
    const partitions = topics.get(topic)!;
    partitions.delete(partition);
    if (partitions.size === 0) topics.delete(topic);
    this.#counts.set(member, this.countOf(member) - 1);
  }
}

const NONE: ReadonlySet<number> = new Set();
