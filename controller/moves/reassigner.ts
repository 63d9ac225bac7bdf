import { type Clock, every, type Timer } from "#base/clock.ts";
import { type BrokerId, partitionIndex, partitionKey } from "#base/ids.ts";
import type { AdminRequest, Reassignment } from "#contract/admin-calls.ts";
import type { PartitionName } from "#contract/control.ts";
import type { CopyProgress } from "#contract/copy-progress.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { moveThrottleOf, type ThrottleStatus } from "#contract/throttles.ts";
import type { Change } from "../machine/changes.ts";
import type { EventResult, Move } from "../machine/decision.ts";
import type { Event } from "../machine/events.ts";
import { canTakeOver } from "../machine/leader-moves.ts";
import { isRemovalDue } from "../machine/next-row/removal.ts";
import { isReassigning, mustHandOver, originalOf, targetOf } from "../machine/reassignment.ts";
import { partitionsWhere, partitionOf, type State, topicByName } from "../machine/state.ts";
import type { HandOvers } from "./hand-overs.ts";
import { RestingPartitions } from "./resting-partitions.ts";
import { ThrottleReports } from "./throttle-reports.ts";

const TICK_MS = 500;
/** Time until the next attempt after a failed leadership transfer. */
const REST_MS = 3000;

export interface ReassignerLinks {
  readonly handOvers: HandOvers;
  state(): State;
  hasSession(broker: BrokerId): boolean;
  submit(event: Event, done: (answer: EventResult | null) => void): void;
}

type Named = { readonly topic: string; readonly partition: number };
type AlterRequest = Extract<AdminRequest, { kind: "alterReassignments" }>;

/**
 * Completes reassignments. It makes a departing leader transfer leadership, and keeps the progress that leaders report.
 * All other state is derived from the rows, so that the next controller can continue.
 */
export class Reassigner {
  readonly #clock: Clock;
  readonly #links: ReassignerLinks;
  /** Partitions that are being reassigned. */
  readonly #open = new Map<string, PartitionName>();
  readonly #progress = new Map<string, CopyProgress["partitions"][number]>();
  readonly #resting: RestingPartitions;
  readonly #throttles: ThrottleReports;
  #isHandingOver = false;
  #timer: Timer | null = null;

  constructor(ports: { clock: Clock }, links: ReassignerLinks) {
    this.#clock = ports.clock;
    this.#links = links;
    this.#resting = new RestingPartitions(ports.clock, REST_MS);
    this.#throttles = new ThrottleReports(ports.clock);
  }

  start(): void {
    for (const { row } of partitionsWhere(this.#links.state(), isReassigning)) this.#look(row);
    this.#timer = every(this.#clock, TICK_MS, () => void this.#handOver());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  onCommitted(changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind === "partition") this.#look(change.row);
    }
  }

  onProgress(broker: BrokerId, message: CopyProgress): void {
    if (message.delays !== undefined) this.#throttles.onReport(broker, message.delays);
    for (const one of message.partitions) {
      const row = partitionOf(this.#links.state(), one);
      if (row === null || row.leader !== broker || row.leaderEpoch !== one.leaderEpoch) continue;
      if (this.#open.has(partitionKey(one))) this.#progress.set(partitionKey(one), one);
      if (one.syncedEpoch !== row.partitionEpoch) continue;
      this.#links.submit({ kind: "targetSynced", partition: one, partitionEpoch: one.syncedEpoch }, () => {});
    }
  }

  /** The throttle keys that are delaying replicas, whether these are new or recovering. */
  throttles(): ThrottleStatus[] {
    return this.#throttles.status(this.#links.state());
  }

  /** What a target replica has yet to copy; null until the current leader has reported it. */
  missingBytes(row: PartitionRow, broker: BrokerId): number | null {
    if (row.isr.includes(broker)) return 0;
    const progress = this.#progress.get(partitionKey(row));
    if (progress?.leaderEpoch !== row.leaderEpoch) return null;
    return progress.missing.find((one) => one.broker === broker)?.bytes ?? null;
  }

  /** The rows of the reassignments in progress. */
  rows(): PartitionRow[] {
    const state = this.#links.state();
    return [...this.#open.values()].flatMap((name) => partitionOf(state, name) ?? []);
  }

  /** Reassignments in progress, of the named partitions or of all partitions. */
  list(asked: readonly Named[] | null): Reassignment[] {
    const state = this.#links.state();
    const named = asked?.flatMap(({ topic: name, partition }) => {
      const topic = topicByName(state, name);
      return topic === null || partition < 0 ? [] : [{ topicId: topic.topicId, partition: partitionIndex(partition) }];
    });
    return [...(named ?? this.#open.values())].flatMap((name) => {
      const row = partitionOf(state, name);
      const topic = state.topics.get(name.topicId);
      if (row === null || topic === undefined || !isReassigning(row)) return [];
      const { topicId, partition, replicas, adding, removing } = row;
      const missingBytes = this.#missing(row);
      const cause = row.moveCause === undefined ? {} : { cause: row.moveCause };
      const move = { topic: topic.name, topicId, partition, replicas, adding, removing, missingBytes, ...cause };
      const throttleBytesPerSecond = moveThrottleOf(row);
      return [throttleBytesPerSecond === undefined ? move : { ...move, throttleBytesPerSecond }];
    });
  }

  /** If a new target or a cancellation drops the leader, transfers leadership first, so that it need not wait. */
  async prepare(request: AlterRequest): Promise<void> {
    const state = this.#links.state();
    const moves = request.partitions.flatMap(({ topic: name, partition, replicas }): Move[] => {
      const topic = topicByName(state, name);
      const row =
        topic === null || partition < 0
          ? null
          : partitionOf(state, { topicId: topic.topicId, partition: partitionIndex(partition) });
      if (row === null || !row.adding.includes(row.leader) || replicas?.includes(row.leader) === true) return [];
      const candidates = (replicas ?? originalOf(row)).filter((broker) => !row.adding.includes(broker));
      return this.#moveTo([...candidates, ...originalOf(row)], row);
    });
    if (moves.length > 0) await this.#links.handOvers.run(moves, "reassignment-requested");
  }

  #look(row: PartitionRow): void {
    const key = partitionKey(row);
    if (isReassigning(row)) {
      this.#open.set(key, { topicId: row.topicId, partition: row.partition });
      return;
    }
    this.#progress.delete(key);
    this.#open.delete(key);
  }

  #missing(row: PartitionRow): number | null {
    const missing = row.adding.map((broker) => this.missingBytes(row, broker));
    return missing.reduce((sum, bytes) => (sum === null || bytes === null ? null : sum + bytes), 0);
  }

  /** A move to the first of these brokers that is in sync and has a session; empty when there is none. */
  #moveTo(candidates: readonly BrokerId[], row: PartitionRow): Move[] {
    const state = this.#links.state();
    const target = candidates.find((broker) => canTakeOver(state, row, broker) && this.#links.hasSession(broker));
    if (target === undefined || !this.#links.hasSession(row.leader)) return [];
    const { topicId, partition, leader, leaderEpoch } = row;
    return [{ topicId, partition, leader, leaderEpoch, target }];
  }

  async #handOver(): Promise<void> {
    if (this.#isHandingOver) return;
    const state = this.#links.state();
    this.#forgetDeleted();
    const rows = this.rows();
    // An election can leave only the removal of replicas to do.
    if (rows.some((row) => state.topics.has(row.topicId) && isRemovalDue(state, row))) {
      this.#links.submit({ kind: "circumstancesChanged" }, () => {});
    }
    const moves = rows
      .filter((row) => mustHandOver(row) && !this.#resting.has(row))
      .flatMap((row) => this.#moveTo(targetOf(row), row));
    if (moves.length === 0) return;
    this.#isHandingOver = true;
    const moved = await this.#links.handOvers.run(moves, "reassignment");
    this.#isHandingOver = false;
    this.#resting.afterMoves(moves, moved);
  }

  #forgetDeleted(): void {
    for (const [key, name] of this.#open) {
      if (partitionOf(this.#links.state(), name) !== null) continue;
      this.#open.delete(key);
      this.#progress.delete(key);
    }
  }
}
