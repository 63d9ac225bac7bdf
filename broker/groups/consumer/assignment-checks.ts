import { assert } from "#base/assert.ts";
import type { TopicId } from "#base/ids.ts";
import type { Assignor, Partitions, Subscriber } from "./assignment.ts";

/** The assignor's result, asserted to give each partition of a subscribed topic to exactly one of its subscribers. */
export function checkedAssignment(
  assignor: Assignor,
  ...[members, partitionCounts]: Parameters<Assignor>
): ReadonlyMap<string, Partitions> {
  const targets = assignor(members, partitionCounts);
  const assigned = assignedIn(targets, members, { isExclusive: true });
  for (const topics of new Set(members.map((member) => member.topics))) {
    for (const topic of topics) {
      const count = partitionCounts.get(topic) ?? 0;
      const partitions = assigned.get(topic) ?? new Set();
      assert(partitions.size === count, "every partition of a subscribed topic is assigned");
    }
  }
  for (const [topic, partitions] of assigned) {
    const count = partitionCounts.get(topic) ?? 0;
    assert(
      partitions.values().every((at) => at >= 0 && at < count),
      "only partitions that exist are assigned",
    );
  }
  return targets;
}

/** All partitions of a computed assignment. Asserts that every member has a target within its subscription. */
export function assignedIn(
  targets: ReadonlyMap<string, Partitions>,
  members: readonly Subscriber[],
  { isExclusive }: { readonly isExclusive: boolean },
): Partitions {
  const assigned = new Map<TopicId, Set<number>>();
  for (const { id, topics } of members) {
    const target = targets.get(id);
    assert(target !== undefined, "every member gets a target assignment");
    for (const [topic, partitions] of target) {
      assert(topics.has(topic), "a member is assigned only topics that it subscribes to");
      const all = assigned.getOrInsertComputed(topic, () => new Set<number>());
      const sizeBefore = all.size;
      for (const partition of partitions) all.add(partition);
      assert(!isExclusive || all.size === sizeBefore + partitions.size, "a partition is assigned to only one member");
    }
  }
  return assigned;
}
