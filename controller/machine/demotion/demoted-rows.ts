import type { BrokerId } from "#base/ids.ts";
import { healthyMembersMin, isExcludedByDemotion } from "#contract/demoted-replicas.ts";
import { NO_BROKERS } from "#contract/packed-partitions.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import { isIntactHolder } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { canTakeOver } from "../leader-moves.ts";
import type { Intent } from "../next-row/intent.ts";
import { isAvailable, partitionsWhere, type State } from "../state.ts";

/** Whether the broker is a demoted follower in the ISR, and the partition can spare it. */
export const isSpareFollower = (state: State, row: PartitionRow, broker: BrokerId): boolean =>
  row.leader !== broker && row.isr.includes(broker) && isExcludedByDemotion(row, broker, (id) => state.brokers.get(id));

/** Whether a hand-over or a forced election can replace the partition's leader. */
export const hasSuccessor = (state: State, row: PartitionRow): boolean =>
  row.isr.some((member) => canTakeOver(state, row, member)) || eligibleSuccessor(state, row) !== undefined;

/**
 * Whether the other replicas can commit without the demoted leader. If not, it stays in the ISR after an election, and
 * commits wait for it as before. A replica outside the ISR and ELR may lag far, so it counts only if the leader's slow
 * link keeps it out.
 */
export function canReplace(state: State, row: PartitionRow): boolean {
  const demotion = state.brokers.get(row.leader)?.demotion;
  const cutOff = demotion?.reason === "SlowReplication" ? demotion.peers : NO_BROKERS;
  const isKeptOut = (id: BrokerId): boolean => cutOff.includes(id) && !row.adding.includes(id);
  const canCommit = (id: BrokerId): boolean => row.isr.includes(id) || row.elr.includes(id) || isKeptOut(id);
  const healthy = row.replicas.filter((id) => isAvailable(state, id) && canCommit(id) && !isDamaged(row, id));
  return healthy.length >= healthyMembersMin(row);
}

/**
 * The ISR members of the partitions that commit without the demoted broker. None while it still leads a partition that
 * will do so, because the next leader has yet to take that load.
 */
export function remainingMembers(state: State, broker: BrokerId): Set<BrokerId> {
  const rows = partitionsWhere(state, ({ replicas }) => replicas.includes(broker)).map(({ row }) => row);
  const isPending = (row: PartitionRow): boolean =>
    row.leader === broker && hasSuccessor(state, row) && canReplace(state, row);
  return new Set(rows.some(isPending) ? [] : rows.flatMap(({ isr }) => (isr.includes(broker) ? [] : isr)));
}

export const withoutFollower = (row: PartitionRow, broker: BrokerId): Intent => ({
  membership: { isr: row.isr.filter((member) => member !== broker) },
});

/**
 * Replaces a demoted leader as in a failover. `successor` is in sync, so it has every committed record. The old leader
 * stays in the ISR for as long as the partition needs it.
 */
export const withSuccessor = (successor: BrokerId): Intent => ({
  deposesLeader: true,
  election: { kind: "members", successor },
});

/** The ELR member that can replace a leader that is alone in the ISR, such as a leader that reaches no follower. */
export function eligibleSuccessor(state: State, row: PartitionRow): BrokerId | undefined {
  if (row.isr.length !== 1) return undefined;
  return row.elr.find((id) => isAvailable(state, id) && isIntactHolder(row, id));
}

/** Nothing was committed since `successor` entered the ELR. The old leader takes its place there. */
export const withEligibleSuccessor = (successor: BrokerId): Intent => ({
  membership: { isr: NO_BROKERS },
  election: { kind: "members", successor },
});
