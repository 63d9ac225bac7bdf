import type { TopicId } from "#base/ids.ts";
import { type Assignor, Shares, type Subscriber } from "./assignment.ts";

/**
 * Gives all members the same number of partitions, or one more, as far as their subscriptions allow. Members keep their
 * previous partitions where the balance allows.
 */
export const assignUniformly: Assignor = (members, partitionCounts) => {
  const shares = new Shares(members);
  const [first, ...others] = members;
  if (first === undefined) return shares.all;
  const areAlike = others.every(({ topics }) => {
    if (topics === first.topics) return true;
    return topics.size === first.topics.size && [...topics].every((topic) => first.topics.has(topic));
  });
  const topics = [...partitionCounts].map(([id, count]) => {
    const all = first.topics.has(id) ? members : [];
    return { id, count, readers: areAlike ? all : members.filter((member) => member.topics.has(id)) };
  });
  const read = topics.filter(({ readers }) => readers.length > 0);
  if (areAlike) shareAlike(shares, members, read);
  else shareByTopic(shares, members, read);
  return shares.all;
};

interface ReadTopic {
  readonly id: TopicId;
  readonly count: number;
  readonly readers: readonly Subscriber[];
}

/** Every member subscribes to every topic, so only the counts matter. */
function shareAlike(shares: Shares, members: readonly Subscriber[], topics: readonly ReadTopic[]): void {
  const total = topics.reduce((sum, { count }) => sum + count, 0);
  const least = Math.floor(total / members.length);
  let extras = total % members.length;
  const given = new Given();
  for (const member of members) {
    const limit = extras > 0 ? least + 1 : least;
    for (const [topic, partition] of formerOf(member, topics)) {
      if (shares.countOf(member.id) === limit) break;
      if (given.add(topic, partition)) shares.give(member.id, topic, partition);
    }
    if (shares.countOf(member.id) > least) extras--;
  }
  const free = given.missingOf(topics);
  // First every member gets the minimum. Fewer partitions than members then remain.
  for (const limit of [least, least + 1]) {
    for (const { id } of members) {
      while (shares.countOf(id) < limit) {
        const next = free.next();
        if (next.done === true) return;
        shares.give(id, ...next.value);
      }
    }
  }
}

/** Subscriptions differ: a partition can go only to the subscribers of its topic. */
function shareByTopic(shares: Shares, members: readonly Subscriber[], topics: readonly ReadTopic[]): void {
  const given = new Given();
  for (const member of members) {
    for (const [topic, partition] of formerOf(member, topics)) {
      if (given.add(topic, partition)) shares.give(member.id, topic, partition);
    }
  }
  // Topics with few readers have the least choice.
  const sorted = topics.toSorted((a, b) => a.readers.length - b.readers.length);
  const readersOf = new Map(sorted.map(({ id, readers }) => [id, readers]));
  for (const [topic, partition] of given.missingOf(sorted)) {
    shares.give(extremesOf(shares, readersOf.get(topic)!, topic).least, topic, partition);
  }
  let hasMoved: boolean;
  do hasMoved = sorted.map((topic) => balance(shares, topic)).includes(true);
  while (hasMoved);
}

/** Moves partitions of one topic while that improves its subscribers' balance. False when nothing was moved. */
function balance(shares: Shares, { id, readers }: ReadTopic): boolean {
  for (let hasMoved = false; ; hasMoved = true) {
    const { least, most } = extremesOf(shares, readers, id);
    if (most === null || shares.countOf(most) - shares.countOf(least) < 2) return hasMoved;
    const [partition] = shares.of(most, id);
    shares.take(most, id, partition!);
    shares.give(least, id, partition!);
  }
}

/** The subscriber with the fewest partitions, and the one with the most among those that own part of the topic. */
function extremesOf(
  shares: Shares,
  readers: readonly Subscriber[],
  topic: TopicId,
): { least: string; most: string | null } {
  let least = readers[0]!.id;
  let most: string | null = null;
  for (const { id } of readers) {
    if (shares.countOf(id) < shares.countOf(least)) least = id;
    if (shares.of(id, topic).size === 0) continue;
    if (most === null || shares.countOf(id) > shares.countOf(most)) most = id;
  }
  return { least, most };
}

/** The partitions that a member had and may keep. */
function* formerOf(member: Subscriber, topics: readonly ReadTopic[]): Generator<[TopicId, number]> {
  for (const { id, count } of topics) {
    if (!member.topics.has(id)) continue;
    // After a migration, the previous partitions are whatever the classic group's leader assigned.
    for (const at of member.partitions.get(id) ?? []) if (at >= 0 && at < count) yield [id, at];
  }
}

/** The partitions that are already assigned. */
class Given {
  readonly #partitions = new Map<TopicId, Set<number>>();

  /** False when the partition is already assigned. */
  add(topic: TopicId, partition: number): boolean {
    const partitions = this.#partitions.get(topic) ?? new Set<number>();
    this.#partitions.set(topic, partitions);
    if (partitions.has(partition)) return false;
    partitions.add(partition);
    return true;
  }

  *missingOf(topics: readonly ReadTopic[]): Generator<[TopicId, number]> {
    for (const { id, count } of topics) {
      const partitions = this.#partitions.get(id);
      for (let at = 0; at < count; at++) if (partitions?.has(at) !== true) yield [id, at];
    }
  }
}
