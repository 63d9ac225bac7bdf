import { createHash } from "node:crypto";
import type { BrokerId } from "#base/ids.ts";
import { runAtOnce } from "#base/time-slices.ts";
import { isMissing, targetFactor } from "#contract/assignments.ts";
import { type BalancingOptions, DEFAULT_BALANCING, isExcludedTopic } from "#contract/balancing.ts";
import { fragileFactorOf } from "#contract/fault-tolerance.ts";
import type { RegisteredBroker } from "#contract/controller-status.ts";
import { rangesOnlyOn } from "#contract/partition-damage.ts";
import { isSurplus } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ControllerView } from "../../controller/view.ts";
import {
  type BrokerOverview,
  type ClusterOverview,
  NO_TALLY,
  type PartitionHealth,
} from "../ports/cluster-overview.ts";
import type { Tally } from "../ports/tally.ts";
import type { Census } from "./census.ts";
import {
  brokersIn,
  damagedBrokers,
  dependsOn,
  hasNoIntactCopy,
  isAtRisk,
  isLagging,
  isOnlyRepairSource,
  isUnsettled,
  missingReplicasOf,
  problemsOf,
} from "./partition-health.ts";

/** Partitions that one message names; the rest is counted. */
const NAMES_MAX = 5;
const NUMBERS_MAX = 10;

/**
 * Its cost grows with the brokers and the unhealthy partitions, so it runs in steps. Only the first step reads the
 * census, which later commits change.
 */
export function* overviewOf(
  view: ControllerView,
  census: Census,
  { tiering, pendingDeletions }: Pick<ClusterOverview, "tiering" | "pendingDeletions">,
  balancing: BalancingOptions = DEFAULT_BALANCING,
): Generator<void, ClusterOverview> {
  const standing = view.standing();
  const unsettled = sortedByName(census.unsettled, view);
  // Sorted once, because a row counts in a dozen tallies, and all rows are unsettled after a metadata recovery.
  const tally = (sorted: readonly PartitionRow[]): Tally => tallyOfSorted(sorted, view);
  const isMovable = (row: PartitionRow): boolean => !isExcludedTopic(balancing, view.topic(row.topicId)?.name ?? "");
  const counted = standing.brokers.map((broker) => ({ ...broker, ...countsOf(census, broker.id) }));
  const affected = new Map(Array.from(census.affected, ([id, rows]) => [id, tallyOf(rows, view)]));
  const sizes = { count: census.partitionCount, factors: [...census.factors.keys()].sort((a, b) => a - b) };
  const totals = {
    lossResults: Object.fromEntries(census.lossResults),
    stopLimits: census.stopLimits(),
    misplaced: tallyOf(census.misplaced.values().filter(isMovable), view),
    crowded: tallyOf(census.crowded, view),
  };
  yield;
  const missing = missingReplicasOf(unsettled, view);
  yield;
  const hosted = byReplica(unsettled);
  const lagging = byReplica(missing.lagging);
  const brokers: BrokerOverview[] = [];
  for (const broker of counted) {
    yield;
    const health = brokerHealthOf(
      broker,
      { rows: hosted.get(broker.id) ?? [], lagging: lagging.get(broker.id) ?? [] },
      { view, tally },
    );
    brokers.push({ ...broker, ...health, affected: affected.get(broker.id) ?? NO_TALLY });
  }
  const problems = yield* problemsOf(unsettled, { view, tally }, missing);
  yield;
  // The stall of a rebalance without a plan belongs to no partition.
  const unplanned = standing.stalledMoves?.filter(({ partitions }) => partitions === 0) ?? [];
  return {
    ...standing,
    brokers,
    topicCount: view.topicCount,
    deletionCount: view.deletionCount,
    pendingDeletions,
    tiering,
    pausedTopicsHash:
      (standing.restore?.pausedTopicCount ?? 0) === 0 ? null : pausedTopicsHashOf(view, standing.clusterId),
    partitions: {
      ...sizes,
      ...problems,
      stalls: [...problems.stalls, ...unplanned],
    },
    urgentlyMissed: urgentlyMissedIn(unsettled),
    ...totals,
  };
}

function byReplica(rows: readonly PartitionRow[]): Map<BrokerId, PartitionRow[]> {
  const hosted = new Map<BrokerId, PartitionRow[]>();
  for (const row of rows) for (const broker of row.replicas) hosted.getOrInsertComputed(broker, () => []).push(row);
  return hosted;
}

function urgentlyMissedIn(rows: readonly PartitionRow[]): BrokerId[] {
  const missed = new Set<BrokerId>();
  for (const row of rows) {
    for (const id of row.replicas) if (!missed.has(id) && isMissing(row, id) && isAtRisk(row)) missed.add(id);
    const hasOneSource = row.damaged !== undefined && row.isr.some((id) => isOnlyRepairSource(row, id));
    if (hasOneSource) for (const id of damagedBrokers(row)) missed.add(id);
  }
  return [...missed].sort((a, b) => a - b);
}

type BrokerCounts = Pick<BrokerOverview, "leads" | "assigned" | "unconfirmed" | "retained" | "onlyCopies">;

const countsOf = (census: Census, id: BrokerId): BrokerCounts => ({
  leads: census.leads.get(id) ?? 0,
  assigned: census.assigned.get(id) ?? 0,
  unconfirmed: census.unconfirmed.get(id) ?? 0,
  retained: census.retained.get(id) ?? 0,
  onlyCopies: census.onlyCopies.get(id) ?? 0,
});

/** `rows` are the broker's unsettled partitions, and `lagging` are those of them with a lagging replica. */
function brokerHealthOf(
  broker: RegisteredBroker,
  { rows, lagging }: { rows: readonly PartitionRow[]; lagging: readonly PartitionRow[] },
  { view, tally }: { view: ControllerView; tally: (rows: readonly PartitionRow[]) => Tally },
): Omit<BrokerOverview, keyof RegisteredBroker | keyof BrokerCounts | "affected"> {
  const { id } = broker;
  // A partition that waits for the object store or a restore serves no client, and a roll may fix the settings.
  const isServing = (row: PartitionRow): boolean => row.awaitsStore !== true && row.awaitsRestore !== true;
  const awaitsReplica = (row: PartitionRow): boolean =>
    row.replicas.some((other) => isLagging(row, other, view) && (other !== id || broker.demotion === undefined));
  const isLastCopy = ({ isr, elr }: PartitionRow): boolean =>
    isr.every((member) => member === id) && elr.every((member) => member === id);
  const isPeer = (row: PartitionRow, other: BrokerId): boolean =>
    !isSurplus(row, other) && !(row.removing.includes(id) && row.adding.includes(other));
  const peersIn = (row: PartitionRow): readonly BrokerId[] =>
    row.replicas.every((other) => isPeer(row, other))
      ? row.replicas
      : row.replicas.filter((other) => isPeer(row, other));
  return {
    underReplicated: tally(lagging.filter((row) => isServing(row) && awaitsReplica(row) && !hasNoIntactCopy(row))),
    behind: tally(rows.filter((row) => isMissing(row, id))),
    dependent: tally(rows.filter((row) => isServing(row) && dependsOn(row, id))),
    lastCopies: broker.isFenced ? tally(rows.filter(isLastCopy)) : NO_TALLY,
    peers: broker.isFenced ? brokersIn(rows, peersIn).filter((other) => other !== id) : [],
    lastIntactCopies: tally(
      rows.filter((row) => (broker.isFenced ? rangesOnlyOn(row, id).length > 0 : isOnlyRepairSource(row, id))),
    ),
  };
}

function pausedTopicsHashOf(view: ControllerView, clusterId: string): string {
  const topicIds = [...view.topics()].flatMap(({ topicId, isRetentionPaused }) => (isRetentionPaused ? [topicId] : []));
  return createHash("sha256")
    .update([clusterId, ...topicIds.sort()].join())
    .digest("hex")
    .slice(0, 12);
}

export function topicHealthOf(rows: readonly PartitionRow[], view: ControllerView): PartitionHealth {
  const tally = (some: readonly PartitionRow[]): Tally => ({
    count: some.length,
    names: some.slice(0, NUMBERS_MAX).map(({ partition }) => String(partition)),
  });
  const factors = [...new Set(rows.map(targetFactor))];
  const fragileFactor = fragileFactorOf(rows);
  const problems = runAtOnce(problemsOf(rows.filter(isUnsettled), { view, tally }));
  return { count: rows.length, factors, fragileFactor, ...problems };
}

/** Names the first in alphabetical order, so that a message does not change with the order of commits. */
export const tallyOf = (rows: Iterable<PartitionRow>, view: ControllerView): Tally =>
  tallyOfSorted(sortedByName(rows, view), view);

const topicNameOf = ({ topicId }: PartitionRow, view: ControllerView): string => view.topic(topicId)?.name ?? topicId;

const sortedByName = (rows: Iterable<PartitionRow>, view: ControllerView): PartitionRow[] =>
  Array.from(Map.groupBy(rows, ({ topicId }) => topicId).values(), (own) => ({ name: topicNameOf(own[0]!, view), own }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ own }) => own.sort((a, b) => a.partition - b.partition));

function tallyOfSorted(rows: readonly PartitionRow[], view: ControllerView): Tally {
  const names = rows.slice(0, NAMES_MAX).map((row) => `${topicNameOf(row, view)}-${row.partition}`);
  return rows.length === 0 ? NO_TALLY : { count: rows.length, names };
}
