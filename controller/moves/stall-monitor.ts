import { type Clock, every, type Timer } from "#base/clock.ts";
import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { removedBrokersOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { StalledMoves, StallReason } from "#contract/stalled-moves.ts";
import type { ThrottleStatus } from "#contract/throttles.ts";
import { isDraining } from "../machine/planned-moves.ts";
import { isReassigning, targetOf } from "../machine/reassignment.ts";
import { hasLeader, partitionsWhere, type State } from "../machine/state.ts";
import { COPIES_MAX } from "./automatic-moves.ts";
import { CopyTrend, sharedThrottles } from "./copy-trend.ts";
import { usesSlot } from "./move-queue.ts";
import { keptCopyObstacle, reassignmentObstacle, type StallCause, stallAdvice } from "./stall-causes.ts";

const CHECK_MS = 5000;
/** An obstacle that lasts this long is reported. A failover or a broker's restart usually takes less. */
export const STALLED_AFTER_MS = 30_000;

export interface StallLinks {
  state(): State;
  /** The rows of all running reassignments. */
  reassigning(): readonly PartitionRow[];
  missingBytes(row: PartitionRow, broker: BrokerId): number | null;
  isCopyPaused(broker: BrokerId): boolean;
  /** The throttle keys that are delaying replicas. */
  throttles(): readonly ThrottleStatus[];
  /** Why the latest plan of the drain leaves the partition on a draining broker; null if it does not. */
  drainBlock(row: PartitionRow): StallReason | null;
  /** Whether a requested rebalance or continuous balancing has failed to get a plan. */
  isRebalanceUnplanned(): boolean;
  onStatusChange(): void;
}

interface Obstacle extends StallCause {
  readonly row: PartitionRow;
  /** Whether the move uses a copy slot, and stalled moves leave none for a drain or a rebalance. */
  readonly blocksQueue?: boolean;
}

/** Finds the reassignments, drains and rebalances that cannot progress. It only reports, and decides nothing. */
export class StallMonitor {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: StallLinks;
  /** By partition key: since when the partition has had an obstacle, whichever one. */
  #sinceMs = new Map<string, number>();
  /** By the broker of the lagging target replicas. */
  #trends = new Map<BrokerId, CopyTrend>();
  #lasting = new Map<string, Obstacle>();
  #unplannedSinceMs: number | null = null;
  #stalls: readonly StalledMoves[] = [];
  #timer: Timer | null = null;

  constructor(ports: { clock: Clock; logger: Logger }, links: StallLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
  }

  start(): void {
    this.#timer = every(this.#clock, CHECK_MS, () => this.#check());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  get stalls(): readonly StalledMoves[] {
    return this.#stalls;
  }

  /** The stalls among these partitions, counting only them. */
  stallsOf(rows: readonly PartitionRow[]): StalledMoves[] {
    if (this.#lasting.size === 0) return [];
    const obstacles = rows.flatMap((row) => this.#lasting.get(partitionKey(row)) ?? []);
    return summariesOf(this.#links.state(), obstacles);
  }

  #check(): void {
    const state = this.#links.state();
    const nowMs = this.#clock.monotonic();
    const obstacles = [...this.#ofReassignments(state, nowMs), ...this.#ofDrains(state)];
    const keys = obstacles.map(({ row }) => partitionKey(row));
    this.#sinceMs = new Map(keys.map((key) => [key, this.#sinceMs.get(key) ?? nowMs]));
    const stalled = obstacles.filter((_, index) => nowMs - this.#sinceMs.get(keys[index]!)! >= STALLED_AFTER_MS);
    const lasting = this.#withBlockedQueue(state, stalled);
    this.#lasting = new Map(lasting.map((obstacle) => [partitionKey(obstacle.row), obstacle]));
    const before = this.#stalls;
    this.#stalls = [...summariesOf(state, lasting), ...this.#ofRebalance(state, nowMs)];
    if (JSON.stringify(before) === JSON.stringify(this.#stalls)) return;
    for (const { reason, broker, message } of this.#stalls) {
      const isKnown = before.some((one) => one.reason === reason && one.broker === broker);
      if (!isKnown) this.#logger.warn("partition moves are stalled", { reason, why: message });
    }
    this.#links.onStatusChange();
  }

  #ofRebalance(state: State, nowMs: number): StalledMoves[] {
    this.#unplannedSinceMs = this.#links.isRebalanceUnplanned() ? (this.#unplannedSinceMs ?? nowMs) : null;
    if (nowMs - (this.#unplannedSinceMs ?? nowMs) < STALLED_AFTER_MS) return [];
    const reason = "PlanningFailed";
    const message = `The rebalance is stalled: ${stallAdvice(state, { reason })}`;
    return [{ reason, partitions: 0, blocksDrain: false, message }];
  }

  #withBlockedQueue(state: State, stalled: readonly Obstacle[]): readonly Obstacle[] {
    const holdsSlot = ({ row }: Obstacle): boolean => usesSlot(state, row, this.#links.isCopyPaused);
    if (stalled.filter(holdsSlot).length < COPIES_MAX) return stalled;
    return stalled.map((obstacle) => ({ ...obstacle, blocksQueue: holdsSlot(obstacle) }));
  }

  #ofReassignments(state: State, nowMs: number): Obstacle[] {
    const links = this.#links;
    const obstacles: Obstacle[] = [];
    const copying = new Map<BrokerId, PartitionRow[]>();
    for (const row of links.reassigning()) {
      const cause = reassignmentObstacle(state, row, links.isCopyPaused);
      // Once the target is in sync, the reassignment waits for the leader.
      const broker = targetOf(row).find((id) => !row.isr.includes(id)) ?? row.leader;
      if (cause !== null) obstacles.push({ ...cause, row });
      else if (copying.get(broker)?.push(row) === undefined) copying.set(broker, [row]);
    }
    const previous = this.#trends;
    this.#trends = new Map();
    const throttles = sharedThrottles(copying, links.throttles());
    for (const [broker, rows] of copying) {
      const trend = previous.get(broker) ?? new CopyTrend(nowMs);
      this.#trends.set(broker, trend);
      const missing = new Map(rows.map((row) => [partitionKey(row), links.missingBytes(row, broker)]));
      if (trend.observe(missing, throttles.get(broker) ?? null, nowMs)) continue;
      for (const row of rows) obstacles.push({ reason: "NoProgress", broker, row });
    }
    return obstacles;
  }

  #ofDrains(state: State): Obstacle[] {
    if (!state.brokers.values().some(({ isDraining }) => isDraining)) return [];
    return partitionsWhere(state, (row) => !isReassigning(row) && isDrained(state, row)).flatMap(({ row }) => {
      const isAssigned = row.replicas.some((id) => isDraining(state, id));
      const reason = hasLeader(row) ? this.#links.drainBlock(row) : "NoLeader";
      const cause = isAssigned ? reason && { reason } : keptCopyObstacle(state, row);
      return cause === null ? [] : { ...cause, row };
    });
  }
}

const isDrained = (state: State, row: PartitionRow): boolean =>
  row.replicas.some((id) => isDraining(state, id)) || removedBrokersOf(row).some((id) => isDraining(state, id));

const hasQueuedDrain = (state: State): boolean =>
  partitionsWhere(state, (row) => !isReassigning(row) && row.replicas.some((id) => isDraining(state, id))).length > 0;

function summariesOf(state: State, obstacles: readonly Obstacle[]): StalledMoves[] {
  const groups = [...Map.groupBy(obstacles, ({ reason, broker }) => `${reason} ${broker}`)];
  return groups.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, group]) => summaryOf(state, group));
}

function summaryOf(state: State, obstacles: readonly Obstacle[]): StalledMoves {
  const { row: _row, blocksQueue: _blocksQueue, ...cause } = obstacles[0]!;
  const partitions = obstacles.length;
  const subject = partitions === 1 ? "The move of 1 partition is" : `The moves of ${partitions} partitions are`;
  const blocksQueue = obstacles.some((obstacle) => obstacle.blocksQueue === true);
  const blocksDrain = obstacles.some(({ row }) => isDrained(state, row)) || (blocksQueue && hasQueuedDrain(state));
  const queue = blocksQueue ? " Stalled moves use all copy slots, so drains and rebalances wait for them." : "";
  return { ...cause, partitions, blocksDrain, message: `${subject} stalled: ${stallAdvice(state, cause)}${queue}` };
}
