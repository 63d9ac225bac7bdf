import type { TopicId } from "#base/ids.ts";
import type { Partitions } from "./assignment.ts";

/** Partitions by topic, each with the member epoch in which the member got it. */
export type HeldPartitions = ReadonlyMap<TopicId, ReadonlyMap<number, number>>;

/** Kafka's names. */
export type MemberState = "Stable" | "UnrevokedPartitions" | "UnreleasedPartitions";

/** How far a member is on its way to the partitions that are meant for it. */
export interface CurrentAssignment {
  readonly state: MemberState;
  /** The assignment that the member has reached. */
  readonly epoch: number;
  readonly previousEpoch: number;
  /** What the member may read. */
  readonly assigned: HeldPartitions;
  /** What it has to give up. Nobody else gets these before the member says that it does not read them any more. */
  readonly pendingRevocation: HeldPartitions;
}

export interface Target {
  readonly epoch: number;
  readonly partitions: Partitions;
  /** What the member says that it reads; null when it does not say. */
  readonly owned: Partitions | null;
  /** Whether no other member has the partition, or still has to give it up. */
  isFree(topic: TopicId, partition: number): boolean;
}

export const NO_PARTITIONS: HeldPartitions = new Map();

/**
 * The next step of a member towards its target (KIP-848). First it gives up what it is to lose, in its old epoch; then
 * it enters the target's epoch and gets what is free; what others have yet to give up follows later. Returns `member`
 * itself when there is nothing to do.
 */
export function reconciled(member: CurrentAssignment, target: Target): CurrentAssignment {
  switch (member.state) {
    case "Stable":
      return member.epoch === target.epoch ? member : advanced(member, member.epoch, target);
    case "UnrevokedPartitions":
      if (target.owned === null || isAnyOf(target.owned, member.pendingRevocation)) return member;
      return advanced(member, member.epoch + 1, target);
    case "UnreleasedPartitions": {
      const next = advanced(member, member.epoch, target);
      const isSame = next.state === member.state && next.epoch === member.epoch && countOf(next) === countOf(member);
      return isSame ? member : next;
    }
  }
}

/**
 * A member that has taken topics out of its subscription gives them up at once, in its epoch, before partitions are
 * shared out anew. Returns `member` itself when there is nothing to do.
 */
export function withoutOtherTopics(
  member: CurrentAssignment,
  { isRead, owned }: { isRead: (topic: TopicId) => boolean; owned: Partitions | null },
): CurrentAssignment {
  const lost = filtered(member.assigned, (topic) => !isRead(topic));
  if (lost.size === 0) return member;
  const assigned = filtered(member.assigned, isRead);
  if (owned !== null && !isAnyOf(owned, lost)) return { ...member, assigned };
  const pendingRevocation = new Map(member.pendingRevocation);
  for (const [topic, partitions] of lost) {
    pendingRevocation.set(topic, new Map([...(member.pendingRevocation.get(topic) ?? []), ...partitions]));
  }
  return { ...member, state: "UnrevokedPartitions", previousEpoch: member.epoch, assigned, pendingRevocation };
}

function advanced(member: CurrentAssignment, epoch: number, { partitions, ...target }: Target): CurrentAssignment {
  const previousEpoch = member.epoch;
  const lost = filtered(member.assigned, (topic, partition) => partitions.get(topic)?.has(partition) !== true);
  const kept = filtered(member.assigned, (topic, partition) => partitions.get(topic)?.has(partition) === true);
  if (lost.size > 0) {
    return { state: "UnrevokedPartitions", epoch, previousEpoch, assigned: kept, pendingRevocation: lost };
  }
  let isComplete = true;
  for (const [topic, wanted] of partitions) {
    const held = new Map(kept.get(topic));
    for (const partition of wanted) {
      if (held.has(partition)) continue;
      if (target.isFree(topic, partition)) held.set(partition, target.epoch);
      else isComplete = false;
    }
    if (held.size > 0) kept.set(topic, held);
  }
  const state = isComplete ? "Stable" : "UnreleasedPartitions";
  return { state, epoch: target.epoch, previousEpoch, assigned: kept, pendingRevocation: NO_PARTITIONS };
}

function filtered(
  held: HeldPartitions,
  isWanted: (topic: TopicId, partition: number) => boolean,
): Map<TopicId, ReadonlyMap<number, number>> {
  const found = new Map<TopicId, ReadonlyMap<number, number>>();
  for (const [topic, partitions] of held) {
    const left = new Map([...partitions].filter(([partition]) => isWanted(topic, partition)));
    if (left.size > 0) found.set(topic, left);
  }
  return found;
}

const isAnyOf = (owned: Partitions, held: HeldPartitions): boolean =>
  [...owned].some(([topic, partitions]) => [...partitions].some((partition) => held.get(topic)?.has(partition)));

const countOf = ({ assigned }: CurrentAssignment): number =>
  [...assigned.values()].reduce((sum, { size }) => sum + size, 0);
