import type { BrokerId } from "#base/ids.ts";
import { replacedOf } from "#contract/assignments.ts";
import type { MoveCause, MoveOptions } from "#contract/balancing.ts";
import { shareNode } from "#contract/failure-domains.ts";
import type { HealingBlock } from "#contract/healing.ts";
import { NO_BROKERS } from "#contract/packed-partitions.ts";
import { damageOf } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Planning } from "#planner/model.ts";
import { clusterGuard, optionsGuard, partitionGuard, reassignAfterMs } from "../machine/healing-guards.ts";
import { isDraining, moveOf, type PlannedMove } from "../machine/planned-moves.ts";
import { targetOf } from "../machine/reassignment.ts";
import { hasLeader, isAlive, partitionOf, type State } from "../machine/state.ts";
import type { ReplicaWaits } from "./replica-waits-state.ts";

/** How long an automatic move waits for a target broker that is down. A restart should not discard a partial copy. */
const RETARGET_AFTER_MS_MAX = 60_000;
export const ROWS_PER_STEP = 256;

/** Replicas of one partition that need another broker. */
export interface Replacement {
  readonly row: PartitionRow;
  readonly replicas: readonly BrokerId[];
  readonly cause: MoveCause;
}

export interface Blocked {
  readonly row: PartitionRow;
  readonly reason: HealingBlock;
}

export interface Due {
  /** The most endangered partition first. */
  readonly replacements: readonly Replacement[];
  /** Cancellations of optional moves whose target broker is down. */
  readonly reversals: readonly PlannedMove[];
  readonly blocked: readonly Blocked[];
  /** When the next wait expires. */
  readonly nextAtMs: number;
}

interface Circumstances {
  readonly waits: ReplicaWaits;
  readonly options: MoveOptions;
  readonly nowMs: number;
}

/** `limitMs`, or `replica.reassign.after.ms` if that is shorter. */
export function withinWait(state: State, limitMs: number): number {
  const afterMs = reassignAfterMs(state);
  return typeof afterMs === "string" ? limitMs : Math.min(limitMs, afterMs);
}

/** Finds the replicas whose wait has expired. While healing is off, a replica is reported as blocked without a wait. */
export function* findDue(state: State, { waits, options, nowMs }: Circumstances): Planning<Due> {
  const setting = reassignAfterMs(state);
  const afterMs = typeof setting === "string" ? 0 : setting;
  const retargetMs = withinWait(state, RETARGET_AFTER_MS_MAX);
  const expired = new Map<PartitionRow, readonly BrokerId[]>();
  const expire = (row: PartitionRow, broker: BrokerId): void => {
    // An offline partition is blocked, whichever of its replicas are due.
    if (partitionGuard(state, row) === "NoLeader") return void expired.set(row, NO_BROKERS);
    const brokers = expired.get(row) ?? NO_BROKERS;
    if (!brokers.includes(broker)) expired.set(row, brokers.concat(broker));
  };
  const stalled = new Map<PartitionRow, Blocked>();
  let nextAtMs = Number.POSITIVE_INFINITY;
  let count = 0;
  for (const [broker, partitions] of [...waits.byBroker]) {
    const lastDownMs = isAlive(state, broker) ? waits.returnedAtMs(broker) : nowMs;
    for (const wait of [...partitions.values()]) {
      if (++count % ROWS_PER_STEP === 0) yield;
      const row = partitionOf(state, wait);
      if (row === null || row.isr.includes(broker)) continue;
      for (const target of row.adding) if (isOutOfSpace(state, row, target)) expire(row, target);
      if (awaitsRepair(state, row)) stalled.set(row, { row, reason: "RecordsDamaged" });
      if (!targetOf(row).includes(broker)) continue;
      const isAdding = row.adding.includes(broker);
      const dueAtMs = wait.sinceMs + (isAdding && row.moveCause !== undefined ? retargetMs : afterMs);
      if (nowMs < dueAtMs) nextAtMs = Math.min(nextAtMs, dueAtMs);
      // A new replica whose broker returned in time may take any time to catch up.
      else if (!isAdding || lastDownMs >= dueAtMs) expire(row, broker);
    }
  }
  const due = yield* classify(state, options, expired);
  return { ...due, blocked: [...due.blocked, ...stalled.values()], nextAtMs };
}

/** Whether a substitute is copying from a leader that has damaged records which no reachable replica has supplied. */
const awaitsRepair = (state: State, row: PartitionRow): boolean =>
  row.moveCause === "healing" &&
  (damageOf(row, row.leader).unavailable ?? []).length > 0 &&
  row.adding.some((broker) => isAlive(state, broker) && !row.isr.includes(broker));

/** Whether the disk of a substitute has filled up before its copy is complete. */
const isOutOfSpace = (state: State, row: PartitionRow, broker: BrokerId): boolean =>
  row.moveCause === "healing" && !row.isr.includes(broker) && state.brokers.get(broker)?.diskShortage === "refused";

function* classify(
  state: State,
  options: MoveOptions,
  expired: ReadonlyMap<PartitionRow, readonly BrokerId[]>,
): Planning<Omit<Due, "nextAtMs">> {
  const [replacements, reversals, blocked]: [Replacement[], PlannedMove[], Blocked[]] = [[], [], []];
  const clusterBlock = clusterGuard(state);
  let count = 0;
  for (const [row, replicas] of expired) {
    if (++count % ROWS_PER_STEP === 0) yield;
    const reason = clusterBlock ?? optionsGuard(options, state.topics.get(row.topicId)!) ?? partitionGuard(state, row);
    const lostTargets = replicas.filter((broker) => row.adding.includes(broker));
    const cause = row.moveCause ?? "healing";
    const heals = reason === null && lostTargets.length < replicas.length;
    if (cause !== "healing" && lostTargets.length > 0 && hasLeader(row) && !heals) {
      if (cause !== "drain" && !row.adding.includes(row.leader)) reversals.push(reversalOf(row, cause));
      else replacements.push({ row, replicas: lostTargets, cause });
    } else if (reason === null) replacements.push({ row, replicas, cause: "healing" });
    else blocked.push({ row, reason });
  }
  return { replacements: replacements.sort((a, b) => byDanger(a.row, b.row)), reversals, blocked };
}

/** The fewest in-sync replicas first; of those, the partitions that are closest to rejecting writes. */
const byDanger = (a: PartitionRow, b: PartitionRow): number => a.isr.length - b.isr.length || b.minIsr - a.minIsr;

/** Each departing replica takes its successor's position, so that the preferred leader is restored too. */
function reversalOf(row: PartitionRow, cause: MoveCause): PlannedMove {
  const target = targetOf(row).map((broker) => replacedOf(row)[row.adding.indexOf(broker)] ?? broker);
  return moveOf(row, target, cause);
}

/** Cancels the healing of replicas that are in sync again; null if there are none. */
export function cancellationOf(state: State, row: PartitionRow): PlannedMove | null {
  if (row.moveCause !== "healing") return null;
  const from = targetOf(row);
  const isInSync = (broker: BrokerId): boolean => row.isr.includes(broker);
  const replaced = replacedOf(row);
  const returned = replaced.filter((broker) => isInSync(broker) && !isDraining(state, broker));
  const target = from.map((broker) => {
    const owner = row.substitutes?.find((one) => one.broker === broker)?.replaces;
    if (owner === undefined || !row.adding.includes(broker) || broker === row.leader) return broker;
    // A complete copy stays while the partition lacks another replica.
    if (isInSync(broker) && !from.every(isInSync)) return broker;
    // The replica that is being replaced may itself have been a substitute.
    const index = replaced.includes(owner) ? returned.indexOf(owner) : replaced.length === 1 ? 0 : -1;
    return index < 0 ? broker : (returned.splice(index, 1)[0] ?? broker);
  });
  if (target.every((broker, index) => broker === from[index])) return null;
  // After a partial cancellation, a returned replica could share a node with the substitute of another replica.
  const isPartial = target.some((broker) => row.adding.includes(broker));
  return isPartial && sharesNode(state, target) && !sharesNode(state, from) ? null : moveOf(row, target, "healing");
}

const sharesNode = (state: State, brokers: readonly BrokerId[]): boolean =>
  shareNode(brokers.flatMap((broker) => state.brokers.get(broker) ?? []));
