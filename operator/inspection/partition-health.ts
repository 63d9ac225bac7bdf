import type { BrokerId } from "#base/ids.ts";
import { withoutRange } from "#base/offset-ranges.ts";
import { mapInSteps } from "#base/time-slices.ts";
import { isMissing, isUnderReplicated, targetFactor } from "#contract/assignments.ts";
import { isExcludedByDemotion } from "#contract/demoted-replicas.ts";
import { type WaitReason } from "#contract/election-wait.ts";
import { rangesOnlyOn, unreadableRanges } from "#contract/partition-damage.ts";
import { awaitsComparison, isUncompared } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { skipAdviceOf } from "#contract/skip-advice.ts";
import { advisedPartitionOf, isElectionAdvised, mergedWaits } from "#contract/wait-advice.ts";
import type { ControllerView } from "../../controller/view.ts";
import type { PartitionHealth } from "../ports/cluster-overview.ts";
import type { Tally } from "../ports/tally.ts";

export interface MissingReplicas {
  /** The rows with a replica that `isLagging`. */
  readonly lagging: readonly PartitionRow[];
  readonly excludedBrokers: readonly BrokerId[];
}

/** It allocates nothing for a replica that a demotion excludes, because that can last long and affect every row. */
export function missingReplicasOf(rows: readonly PartitionRow[], view: ControllerView): MissingReplicas {
  const brokerOf = (id: BrokerId) => view.broker(id) ?? undefined;
  const lagging: PartitionRow[] = [];
  const excluded = new Set<BrokerId>();
  for (const row of rows) {
    for (const id of row.replicas) {
      if (!isMissing(row, id)) continue;
      if (isExcludedByDemotion(row, id, brokerOf)) excluded.add(id);
      else if (lagging.at(-1) !== row) lagging.push(row);
    }
  }
  return { lagging, excludedBrokers: [...excluded].sort((a, b) => a - b) };
}

/** The replica is missing, and joins the ISR once it has caught up. */
export const isLagging = (row: PartitionRow, replica: BrokerId, view: ControllerView): boolean =>
  isMissing(row, replica) && !isExcludedByDemotion(row, replica, (id) => view.broker(id) ?? undefined);

export const isOffline = (row: PartitionRow): boolean => row.leader < 0;
export const isUnderMinIsr = (row: PartitionRow): boolean => row.isr.length < row.minIsr;
const isReassigning = (row: PartitionRow): boolean => row.adding.length > 0 || row.removing.length > 0;
/** Every in-sync follower has crashed, and cannot lead until the leader has compared its log. */
const lacksSuccessor = (row: PartitionRow): boolean =>
  row.isr.length > 1 && row.isr.every((broker) => broker === row.leader || isUncompared(row, broker));

/** Only these partitions show in any tally of `PartitionHealth`. */
export const isUnsettled = (row: PartitionRow): boolean =>
  isOffline(row) ||
  row.isr.length < row.replicas.length ||
  isUnderMinIsr(row) ||
  isReassigning(row) ||
  awaitsComparison(row) ||
  row.damaged !== undefined ||
  row.awaitsStore === true ||
  row.awaitsRestore === true;

export const hasNoIntactCopy = (row: PartitionRow): boolean => unreadableRanges(row).length > 0;

export const damagedBrokers = (row: PartitionRow): BrokerId[] => (row.damaged ?? []).map(({ broker }) => broker);

/**
 * Whether repair needs this in-sync replica, because the others cannot read some of its offsets. Offsets that repair
 * has requested in vain do not count: waiting for them would block rolls and drains indefinitely.
 */
export function isOnlyRepairSource(row: PartitionRow, broker: BrokerId): boolean {
  if (row.damaged === undefined || !row.isr.includes(broker)) return false;
  const unavailable = row.damaged.flatMap((entry) => entry.unavailable ?? []);
  return unavailable.reduce(withoutRange, rangesOnlyOn(row, broker)).length > 0;
}

/**
 * Whether a partition could not lose one more broker that it has in sync: it is below what it needs already, or would
 * be then though it has replicas enough. One that can never afford a loss (a single replica) bars nothing while it is
 * whole: waiting would not help it.
 */
export const isAtRisk = (row: PartitionRow): boolean =>
  isOffline(row) || lacksSuccessor(row) || (row.isr.length <= row.minIsr && isUnderReplicated(row));

/** With no more replicas than it needs, a partition never affords a loss: whole is the best that it will be. */
export const dependsOn = (row: PartitionRow, broker: BrokerId): boolean =>
  (broker === row.leader && lacksSuccessor(row)) ||
  (row.isr.length <= row.minIsr &&
    row.isr.includes(broker) &&
    (targetFactor(row) > row.minIsr || isUnderReplicated(row)));

/** The brokers that `pick` names for any of the rows, in ascending order. */
export function brokersIn(
  rows: readonly PartitionRow[],
  pick: (row: PartitionRow) => readonly BrokerId[],
): readonly BrokerId[] {
  const brokers = new Set<BrokerId>();
  for (const row of rows) for (const broker of pick(row)) brokers.add(broker);
  return [...brokers].sort((a, b) => a - b);
}

/** @param rows  at least the unsettled ones among the partitions in question. */
export function* problemsOf(
  rows: readonly PartitionRow[],
  { view, tally }: { view: ControllerView; tally: (rows: readonly PartitionRow[]) => Tally },
  { lagging, excludedBrokers }: MissingReplicas = missingReplicasOf(rows, view),
): Generator<void, Omit<PartitionHealth, "count" | "factors">> {
  const offline = rows.filter(isOffline);
  const reassigning = rows.filter(isReassigning);
  const damaged = rows.filter((row) => row.damaged !== undefined);
  const underReplicated = tally(rows.filter(isUnderReplicated));
  const lost = damaged.filter(hasNoIntactCopy);
  return {
    offline: tally(offline),
    ...(yield* electionAdviceOf(offline, view)),
    awaitingStore: tally(rows.filter((row) => row.awaitsStore === true && !isOffline(row))),
    awaitingRestore: tally(rows.filter((row) => row.awaitsRestore === true)),
    underReplicated,
    lagging: tally(lagging),
    excludedBrokers,
    notWhole:
      offline.length === 0 ? underReplicated : tally(rows.filter((row) => isOffline(row) || isUnderReplicated(row))),
    underMinIsr: tally(rows.filter(isUnderMinIsr)),
    damaged: tally(damaged.filter((row) => row.damaged?.some(({ ranges }) => ranges.length > 0))),
    failed: tally(damaged.filter((row) => row.damaged?.some(({ failure }) => failure !== undefined))),
    noIntactCopy: tally(lost),
    damagedOn: brokersIn(damaged, damagedBrokers),
    firstLoss: firstLossOf(lost, view),
    reassigning: reassigning.length,
    stalls: view.stallsOf(reassigning),
    bytesLeft: reassigning.length === 0 ? null : bytesLeftOf(reassigning, view),
  };
}

/** It keeps no wait for each row, because all rows are offline after a metadata recovery. */
function* electionAdviceOf(
  offline: readonly PartitionRow[],
  view: ControllerView,
): Generator<void, Pick<PartitionHealth, "waits" | "advisedPartition">> {
  const awaited = new Map<WaitReason, Set<BrokerId>>();
  const partitions = yield* mapInSteps(offline, (row) => {
    const wait = view.waitOf(row);
    for (const broker of wait.brokers) awaited.getOrInsertComputed(wait.reason, () => new Set<BrokerId>()).add(broker);
    const topic = view.topic(row.topicId)?.name ?? row.topicId;
    return { topic, partition: row.partition, isElectable: isElectionAdvised(row, wait, view.broker) };
  });
  const waits = Array.from(awaited, ([reason, brokers]) => ({ reason, brokers: [...brokers] }));
  return { waits: mergedWaits(waits), advisedPartition: advisedPartitionOf(partitions) };
}

/** In alphabetical order, so that a message does not change with the order of commits. */
function firstLossOf(rows: readonly PartitionRow[], view: ControllerView): PartitionHealth["firstLoss"] {
  let first: PartitionHealth["firstLoss"] = null;
  for (const row of rows) {
    const topic = view.topic(row.topicId)?.name ?? row.topicId;
    const isEarlier: boolean =
      first === null || (topic === first.topic ? row.partition < first.partition : topic < first.topic);
    if (!isEarlier) continue;
    first = { topic, partition: row.partition, ranges: unreadableRanges(row), ...skipAdviceOf(row, view.isUp) };
  }
  return first;
}

function bytesLeftOf(rows: readonly PartitionRow[], view: ControllerView): number | null {
  const topics = new Set(rows.map(({ topicId }) => topicId));
  const missing = view.reassignments().flatMap((one) => (topics.has(one.topicId) ? [one.missingBytes] : []));
  if (missing.length === 0) return null;
  return missing.reduce((sum, bytes) => (sum === null || bytes === null ? null : sum + bytes), 0);
}
