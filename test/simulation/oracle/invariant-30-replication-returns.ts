import { type BrokerId, brokerId } from "#base/ids.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { PartitionFacts } from "./facts.ts";
import { type MoveGuards, targetOf } from "./invariant-29-move-guards.ts";
import { holdersOf } from "./ledger-evidence.ts";

/** Invariant 30: names a partition that lacks a replica, although no guard applies and a broker could take it. */
export function notReplicated({ brokers, oracle }: SimulatedCluster, guards: MoveGuards): string | null {
  const isLost = (id: BrokerId): boolean => brokers[id]!.isLost;
  const live = brokers.map(({ id }) => brokerId(id)).filter((id) => !isLost(id));
  for (const row of guards.rows()) {
    const target = targetOf(row);
    if (guards.guardOf(row, isLost) !== null || isLost(row.leader)) continue;
    const partition = oracle.facts.partition(row.topicId, row.partition);
    if (hasLastCopyOn(partition, isLost)) continue;
    const canReplace = (lost: BrokerId): boolean =>
      live.some(
        (id) =>
          !row.replicas.includes(id) &&
          !guards.joinsNodes(row, { lost, substitute: id }) &&
          guards.destinationGuardOf(row, target.with(target.indexOf(lost), id)) === null,
      );
    const missing = target.find((id) => (isLost(id) ? canReplace(id) : !row.isr.includes(id)));
    const { name } = partition;
    if (missing !== undefined) return `${name} still lacks the replica of broker ${missing}, and no guard applies`;
    if (!target.some(isLost) && row.removing.length > 0) return `the reassignment of ${name} does not complete`;
  }
  return null;
}

/** Whether only these brokers have a record that a fault has destroyed on the leader. No replica can be copied then. */
function hasLastCopyOn(partition: PartitionFacts, isLost: (id: BrokerId) => boolean): boolean {
  const damage = partition.damage.get(partition.row?.leader ?? -1);
  for (let offset = 0; offset < (damage?.end ?? 0); offset++) {
    const leaderEpoch = damage?.epochOfMissing(offset);
    const holders = leaderEpoch === undefined ? [] : holdersOf(partition, { offset, leaderEpoch });
    if (holders.length > 0 && holders.every((id) => isLost(brokerId(id)))) return true;
  }
  return false;
}

/** Invariant 30: names a partition whose replica a returned broker has not got back. */
export function notReturned({ brokers, oracle }: SimulatedCluster, guards: MoveGuards): string | null {
  for (const row of guards.rows()) {
    const owed = row.substitutes?.find(({ replaces }) => !brokers[replaces]!.isLost);
    const { name } = oracle.facts.partition(row.topicId, row.partition);
    if (owed !== undefined) return `broker ${owed.replaces} has returned, but has not got its replica of ${name} back`;
  }
  return null;
}
