import {
  canLeave,
  crowdingAt,
  DISK_FULL,
  DISK_HIGH,
  DISK_TARGET,
  fitsDisk,
  freeBytes,
  isBelowLimit,
  keepsSpread,
  rackCrowdingAt,
} from "./constraints.ts";
import { assign, type BrokerDraft, lowest, type PartitionDraft } from "./layout.ts";
import type { PlacementBlock, Planning } from "./model.ts";
import { replicaAmount, type Search } from "./objective.ts";

/** The best of the candidates for a replica, in the order of the planner's priorities, or why none can accept it. */
export function destination(
  { layout, objective, scope }: Search,
  partition: PartitionDraft,
  at: number,
  candidates: readonly BrokerDraft[] = layout.available,
): BrokerDraft | PlacementBlock {
  const { topic, replicas } = partition;
  let block: PlacementBlock = "NoSpareBroker";
  let best: BrokerDraft[] = [];
  let bestRank = Infinity;
  for (const to of candidates) {
    // A topic has fewer than 2 ** 20 partitions.
    let rank = crowdingAt(partition, at, to) * 2 ** 21 + topic.replicasOn(to);
    if (rank > bestRank || replicas.includes(to)) continue;
    if (!scope.mayEnter(partition, at, to)) block = block === "NoSpareBroker" ? "NoSpareNode" : block;
    else if (!isBelowLimit(to)) block = block === "NoDiskSpace" ? block : "PartitionLimit";
    else if (!fitsDisk(layout, partition, to, DISK_FULL)) block = "NoDiskSpace";
    else {
      if (!fitsDisk(layout, partition, to, DISK_TARGET)) rank += 2 ** 20;
      if (rank < bestRank) [best, bestRank] = [[to], rank];
      else if (rank === bestRank) best.push(to);
    }
  }
  const amount = replicaAmount(partition, at);
  const compare = (a: BrokerDraft, b: BrokerDraft): number =>
    (at === 0 ? topic.leadersOn(a) - topic.leadersOn(b) : 0) ||
    objective.change(a, amount, 1) - objective.change(b, amount, 1);
  return lowest(best, compare) ?? block;
}

export const isDraining = ({ source }: BrokerDraft): boolean => source.state === "draining";

/** Replaces as many of the leaving replicas as possible. Returns why one remains, or null. */
export function replaceReplicas(
  search: Search,
  partition: PartitionDraft,
  isLeaving: (broker: BrokerDraft) => boolean,
): PlacementBlock | null {
  let block: PlacementBlock | null = null;
  for (const [at, from] of partition.replicas.entries()) {
    if (!isLeaving(from)) continue;
    const to = destination(search, partition, at);
    if (typeof to === "string") block = to;
    else assign(partition, at, to);
  }
  return block;
}

/** Moves replicas that needlessly share a node or a rack. Returns the number of changes. */
export function* restoreSpread(search: Search, partitions: readonly PartitionDraft[]): Planning<number> {
  const { layout, scope } = search;
  let changes = 0;
  for (const partition of partitions) {
    if (layout.mustYield(10)) yield;
    // From the last replica, so that the preferred leader stays.
    for (let at = partition.replicas.length - 1; at >= 0; at--) {
      const now = crowdingAt(partition, at, partition.replicas[at]!);
      if (now === 0 || !canLeave(scope, partition, at)) continue;
      const isBetter = (to: BrokerDraft): boolean => crowdingAt(partition, at, to) < now;
      if (!layout.racks.some((rack) => rackCrowdingAt(partition, at, rack[0]!) < now)) continue;
      const to = destination(search, partition, at, layout.available.filter(isBetter));
      if (layout.mustYield(2 * layout.available.length)) yield;
      if (typeof to === "string") continue;
      assign(partition, at, to);
      partition.cause ??= "rebalance";
      changes++;
    }
  }
  return changes;
}

/**
 * Moves replicas off disks above `DISK_HIGH`: first the largest that do not take the disk below `DISK_TARGET`, then, if
 * that is not enough, the smallest. Returns the number of changes.
 */
export function* relieveDisks(search: Search, heaviestFirst: readonly PartitionDraft[]): Planning<number> {
  const { layout, scope } = search;
  const full = new Set(layout.available.filter((broker) => freeBytes(layout, broker, DISK_HIGH) < 0));
  const others = layout.available.filter((broker) => !full.has(broker));
  if (full.size === 0 || others.length === 0) return 0;
  let changes = 0;
  for (const isFirstPass of [true, false]) {
    for (const partition of isFirstPass ? heaviestFirst : heaviestFirst.toReversed()) {
      if (layout.mustYield(10)) yield;
      const { sizeBytes } = partition.load;
      for (const [at, from] of partition.replicas.entries()) {
        if (sizeBytes === 0 || !full.has(from) || !canLeave(scope, partition, at)) continue;
        const excessBytes = -freeBytes(layout, from, isFirstPass ? DISK_TARGET : DISK_HIGH);
        if (isFirstPass ? excessBytes < sizeBytes : excessBytes <= 0) continue;
        const fitting = others.filter(
          (to) => keepsSpread(partition, at, to) && fitsDisk(layout, partition, to, DISK_HIGH),
        );
        const to = destination(search, partition, at, fitting);
        if (layout.mustYield(3 * others.length)) yield;
        if (typeof to === "string") continue;
        assign(partition, at, to);
        partition.cause ??= "diskUsage";
        changes++;
      }
    }
  }
  return changes;
}
