import type { BrokerId } from "#base/ids.ts";
import { changesAssignment } from "#contract/assignments.ts";
import type { EventEffect } from "#contract/cluster-events.ts";
import { isSameList } from "#contract/packed-partitions.ts";
import { hasFailed, isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { isLossy, isProvenLossless } from "../machine/election-counts.ts";
import { originalOf, targetOf } from "../machine/reassignment.ts";
import { hasLeader } from "../machine/state.ts";

/** One change of a partition's row. */
export interface Revision {
  readonly before: PartitionRow;
  readonly after: PartitionRow;
}

/** What the change means to an administrator. Empty for bookkeeping, such as a confirmed deletion of a replica. */
export function effectsOf(revision: Revision): EventEffect[] {
  const { before, after } = revision;
  const effects: EventEffect[] = [];
  if (after.leader !== before.leader) effects.push(hasLeader(after) ? "elected" : "offline");
  if (isLossy(revision)) effects.push("possible-loss");
  if (isProvenLossless(revision)) effects.push("no-loss");
  if (hasLeader(before) && hasLeader(after)) effects.push(...isrEffects(revision));
  else if (hasLeader(after) && isUnderMinIsr(after)) effects.push("under-min-isr");
  const reassignment = reassignmentEffect(revision);
  if (reassignment !== null) effects.push(reassignment);
  if (after.damaged !== before.damaged) effects.push(...damageEffects(revision));
  if (after.awaitsStore !== before.awaitsStore) effects.push(after.awaitsStore === true ? "awaits-store" : "resumed");
  if (after.awaitsRestore !== before.awaitsRestore) effects.push("resumed");
  return effects;
}

export const joinedIsr = ({ before, after }: Revision): BrokerId[] =>
  after.isr.filter((broker) => !before.isr.includes(broker));

/** Omits the brokers that a reassignment removed. */
export const leftIsr = ({ before, after }: Revision): BrokerId[] =>
  before.isr.filter((broker) => !after.isr.includes(broker) && after.replicas.includes(broker));

function isrEffects(revision: Revision): EventEffect[] {
  const effects: EventEffect[] = [];
  if (leftIsr(revision).length > 0) effects.push("isr-shrank");
  if (joinedIsr(revision).length > 0) effects.push("isr-grew");
  const isUnder = isUnderMinIsr(revision.after);
  if (isUnder !== isUnderMinIsr(revision.before)) effects.push(isUnder ? "under-min-isr" : "min-isr-restored");
  return effects;
}

const isUnderMinIsr = ({ isr, minIsr }: PartitionRow): boolean => isr.length < minIsr;

function reassignmentEffect({ before, after }: Revision): EventEffect | null {
  if (changesAssignment(after)) return isSameList(targetOf(before), targetOf(after)) ? null : "reassignment-started";
  if (!changesAssignment(before))
    return isSameList(targetOf(before), targetOf(after)) ? null : "reassignment-completed";
  const [original, target] = [originalOf(before), targetOf(after)];
  const isReverted = original.length === target.length && original.every((id) => target.includes(id));
  return isReverted ? "reassignment-cancelled" : "reassignment-completed";
}

function damageEffects({ before, after }: Revision): EventEffect[] {
  const isWorse = (broker: BrokerId): boolean =>
    (isDamaged(after, broker) && !isDamaged(before, broker)) ||
    (hasFailed(after, broker) && !hasFailed(before, broker));
  const effects: EventEffect[] = [];
  if (after.replicas.some(isWorse)) effects.push("damaged");
  if (after.replicas.some((broker) => isDamaged(before, broker) && !isDamaged(after, broker))) effects.push("repaired");
  return effects;
}
