import type { TopicId } from "#base/ids.ts";
import { type Partitions, Shares, type Subscriber } from "../../consumer/assignment.ts";

/** One partition of a topic. */
type At = readonly [topic: TopicId, partition: number];

/**
 * Shares partitions out for share groups, as Kafka's assignor `simple`: each partition is read by as many members as it
 * takes for everybody to have one, and members keep what they have as far as that is even. Partitions of members that
 * read the same topics are shared out together, otherwise topic by topic.
 */
export function assignSimply(members: readonly Subscriber[], readable: Partitions): ReadonlyMap<string, Partitions> {
  const shares = new Shares(members);
  for (const { readers, topics } of pools(members)) {
    const partitions = topics.flatMap((topic) =>
      Array.from(readable.get(topic) ?? [], (partition): At => [topic, partition]),
    );
    if (partitions.length > 0 && readers.length > 0) distribute(shares, readers, partitions);
  }
  return shares.all;
}

interface Pool {
  readonly readers: readonly Subscriber[];
  readonly topics: readonly TopicId[];
}

function pools(members: readonly Subscriber[]): readonly Pool[] {
  const [first] = members;
  if (first === undefined) return [];
  const areAlike = members.every(
    ({ topics }) => topics.size === first.topics.size && [...topics].every((topic) => first.topics.has(topic)),
  );
  if (areAlike) return [{ readers: members, topics: [...first.topics].sort() }];
  const all = [...new Set(members.flatMap(({ topics }) => [...topics]))].sort();
  return all.map((topic) => ({ readers: members.filter(({ topics }) => topics.has(topic)), topics: [topic] }));
}

function distribute(shares: Shares, readers: readonly Subscriber[], partitions: readonly At[]): void {
  const readersOfEach = Math.ceil(readers.length / partitions.length);
  const places = partitions.length * readersOfEach;
  const least = Math.floor(places / readers.length);
  let extras = places - least * readers.length;
  const counts = new Map(readers.map(({ id }) => [id, 0]));
  const free = new Map(partitions.map((at) => [nameOf(at), readersOfEach]));
  const give = (member: string, at: At): void => {
    shares.give(member, ...at);
    counts.set(member, counts.get(member)! + 1);
    free.set(nameOf(at), free.get(nameOf(at))! - 1);
  };
  for (const { id, partitions: before } of readers) {
    for (const at of partitions) {
      if (before.get(at[0])?.has(at[1]) !== true || free.get(nameOf(at)) === 0) continue;
      const count = counts.get(id)!;
      if (count > least || (count === least && extras === 0)) break;
      if (count === least) extras -= 1;
      give(id, at);
    }
  }
  for (const at of partitions) {
    while (free.get(nameOf(at))! > 0) {
      const others = readers.filter(({ id }) => !shares.of(id, at[0]).has(at[1]));
      const next = leastOf(others, (id) => counts.get(id)! * partitions.length + shares.countOf(id));
      if (next === null) break;
      give(next, at);
    }
  }
}

/** The member with the lowest weight; the first of several. */
function leastOf(members: readonly Subscriber[], weightOf: (id: string) => number): string | null {
  let best: string | null = null;
  let least = Number.POSITIVE_INFINITY;
  for (const { id } of members) {
    const weight = weightOf(id);
    if (weight < least) [best, least] = [id, weight];
  }
  return best;
}

const nameOf = ([topic, partition]: At): string => `${topic} ${partition}`;
