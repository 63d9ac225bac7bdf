import { type Assignor, Shares, type Subscriber } from "./assignment.ts";

/**
 * Gives each member consecutive partitions of each topic. Topics with the same members and the same number of
 * partitions are shared out alike, so that their partitions of one number come to one member: consumers can join such
 * topics.
 */
export const assignRanges: Assignor = (members, partitionCounts) => {
  const shares = new Shares(members);
  const sorted = members.toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  for (const [topic, count] of partitionCounts) {
    const readers = sorted.filter(({ topics }) => topics.has(topic));
    readers.forEach(({ id }, place) => {
      const end = rangeStart(count, readers.length, place + 1);
      for (let at = rangeStart(count, readers.length, place); at < end; at++) shares.give(id, topic, at);
    });
  }
  return shares.all;
};

/** A static member keeps its place when it comes back under another id. */
const nameOf = ({ id, instanceId }: Subscriber): string => instanceId ?? id;

/** Where the range of the member at `place` begins. The first members have one partition more than the others. */
const rangeStart = (count: number, members: number, place: number): number =>
  place * Math.floor(count / members) + Math.min(place, count % members);
