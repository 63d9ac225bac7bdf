import { assert } from "#base/assert.ts";
import type { TopicId } from "#base/ids.ts";
import type { Partitions } from "./assignment.ts";

/** Partitions by topic, each with the member epoch in which the member got it. */
export type HeldPartitions = ReadonlyMap<TopicId, ReadonlyMap<number, number>>;

/** Kafka's names. */
export type MemberState = "Stable" | "UnrevokedPartitions" | "UnreleasedPartitions";

/** A member's progress towards its target assignment. */
export interface CurrentAssignment {
  readonly state: MemberState;
  /** The member epoch: the epoch of the target assignment that the member has reached. */
  readonly epoch: number;
  readonly previousEpoch: number;
  /** The partitions that the member may consume. */
  readonly assigned: HeldPartitions;
  /** The partitions to revoke. No other member gets them until this member confirms the revocation. */
  readonly pendingRevocation: HeldPartitions;
}

export interface Target {
  readonly epoch: number;
  readonly partitions: Partitions;
  /** The partitions that the member reports as owned; null when it does not report them. */
  readonly owned: Partitions | null;
  /** Whether no other member owns the partition or still has to revoke it. */
  isFree(topic: TopicId, partition: number): boolean;
}

export const NO_PARTITIONS: HeldPartitions = new Map();

/**
 * The next step of a member towards its target (KIP-848). First the member revokes the partitions that it loses, in its
 * old epoch. Then it enters the target's epoch and gets the free partitions. Partitions that other members have yet to
 * revoke follow later. Returns `member` itself when there is nothing to do.
 */
export function reconciled(member: CurrentAssignment, target: Target): CurrentAssignment {
  const next = stepped(member, target);
  if (next !== member) assertStep(member, next, target);
  return next;
}

/** `before` may be any stored record, so only what the step has changed is asserted. */
function assertStep(before: CurrentAssignment, next: CurrentAssignment, target: Target): void {
  const isRevoking = next.state === "UnrevokedPartitions";
  assert(isRevoking === next.pendingRevocation.size > 0, "a member is revoking exactly if it has partitions to revoke");
  assert(isRevoking || next.epoch === target.epoch, "a member that has nothing to revoke is in the target epoch");
  for (const [topic, partitions] of next.assigned) {
    for (const at of partitions.keys()) {
      assert(target.partitions.get(topic)?.has(at), "a member is assigned only partitions of its target");
      const isNew = !has(before.assigned, topic, at);
      assert(!isNew || (!isRevoking && target.isFree(topic, at)), "a member gets a partition only after revocations");
    }
  }
  for (const [topic, partitions] of before.assigned) {
    for (const at of partitions.keys()) {
      const isHeld = has(next.assigned, topic, at) || has(next.pendingRevocation, topic, at);
      assert(isHeld, "a member holds a partition until it has revoked it");
    }
  }
}

const has = (held: HeldPartitions, topic: TopicId, partition: number): boolean =>
  held.get(topic)?.has(partition) === true;

function stepped(member: CurrentAssignment, target: Target): CurrentAssignment {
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
 * A member that has unsubscribed from topics revokes their partitions immediately, in its current epoch and before the
 * next assignment. Returns `member` itself when there is nothing to do.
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
