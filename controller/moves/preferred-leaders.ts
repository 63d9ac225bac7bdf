import type { PartitionName } from "#contract/control.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import { type BrokerId, type Incarnation, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import type { Change } from "../machine/changes.ts";
import type { Move } from "../machine/decision.ts";
import { movesToPreferred, preferredStanding } from "../machine/leader-moves.ts";
import { clusterConfigOf, partitionOf, type State } from "../machine/state.ts";
import type { HandOvers } from "./hand-overs.ts";
import { RestingPartitions } from "./resting-partitions.ts";

const PERIOD_MS = 5000;
/** Moves in one period: so many, or this share of all partitions, so that a large cluster keeps up with a roll. */
const MOVES_MIN = 20;
const MOVED_SHARE = 0.01;
/** Time until the next attempt after a failed hand-over. */
const REST_MS = 60_000;

export interface PreferredLeadersLinks {
  readonly handOvers: HandOvers;
  state(): State;
  hasSession(broker: BrokerId): boolean;
  /** See `ControllerOptions.clientDnsCacheMs`. */
  readonly clientDnsCacheMs: number;
}

/** Gives leadership back to preferred leaders, a few partitions at a time (`auto.leader.rebalance.enable`). */
export class PreferredLeaders {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: PreferredLeadersLinks;
  readonly #resting: RestingPartitions;
  /**
   * Partitions whose preferred replica lost leadership through damage. It gets leadership back even without automatic
   * rebalancing: an administrator who places leaders by hand did not ask for the first move either.
   */
  readonly #displaced = new Map<string, PartitionName>();
  /** Partitions that were recently moved back right after a repair. */
  readonly #repaired: RestingPartitions;
  /** When this controller first saw each broker's current process. */
  readonly #seen = new Map<BrokerId, { readonly incarnation: Incarnation; readonly atMs: number }>();
  #isRunning = false;
  #timer: Timer | null = null;

  constructor(ports: { clock: Clock; logger: Logger }, links: PreferredLeadersLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
    this.#resting = new RestingPartitions(ports.clock, REST_MS);
    this.#repaired = new RestingPartitions(ports.clock, REST_MS);
  }

  start(): void {
    this.#timer = every(this.#clock, PERIOD_MS, () => void this.#run());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Balancing has changed the preferred replicas of these partitions. They lead even without automatic rebalancing. */
  onReordered(partitions: readonly PartitionName[]): void {
    if (clusterConfigOf(this.#links.state()).autoLeaderRebalanceEnable) return;
    for (const name of partitions) this.#displaced.set(partitionKey(name), name);
  }

  /** A repaired preferred replica leads again at once. If its disk keeps failing, it waits for the next period. */
  onCommitted(changes: readonly Change[], { before, after }: { before: State; after: State }): void {
    const moves: Move[] = [];
    for (const change of changes) {
      if (change.kind !== "partition") continue;
      const { row } = change;
      const preferred = row.replicas[0]!;
      if (isDamaged(row, preferred) && row.leader !== preferred && partitionOf(before, row)?.leader === preferred) {
        this.#displaced.set(partitionKey(row), { topicId: row.topicId, partition: row.partition });
      }
      if (this.#displaced.size === 0 || !this.#displaced.has(partitionKey(row))) continue;
      moves.push(...this.#moveBack(after, row).filter((move) => !this.#repaired.has(move)));
    }
    if (moves.length === 0) return;
    this.#repaired.add(moves);
    void this.#move(after, moves);
  }

  /** The move that undoes a displacement, if it is possible now. */
  #moveBack(state: State, name: PartitionName): Move[] {
    const row = partitionOf(state, name);
    const standing = row === null ? null : preferredStanding(state, row);
    if (standing === null || standing.kind === "leads") this.#displaced.delete(partitionKey(name));
    return standing?.kind === "couldLead" ? [standing.move] : [];
  }

  /** Brokers that have run for so long that no client has the address of an earlier process cached. */
  #resolvableBrokers({ brokers }: State): Set<BrokerId> {
    const nowMs = this.#clock.monotonic();
    const resolvable = new Set<BrokerId>();
    for (const { id, incarnation } of brokers.values()) {
      const known = this.#seen.get(id);
      const seen = known?.incarnation === incarnation ? known : { incarnation, atMs: nowMs };
      this.#seen.set(id, seen);
      if (nowMs - seen.atMs >= this.#links.clientDnsCacheMs) resolvable.add(id);
    }
    return resolvable;
  }

  async #run(): Promise<void> {
    const state = this.#links.state();
    const isRebalancing = clusterConfigOf(state).autoLeaderRebalanceEnable;
    if (this.#isRunning || (!isRebalancing && this.#displaced.size === 0)) return;
    this.#isRunning = true;
    const movesBack = [...this.#displaced.values()].flatMap((name) => this.#moveBack(state, name));
    await this.#move(state, isRebalancing ? movesToPreferred(state) : movesBack);
    this.#isRunning = false;
  }

  async #move(state: State, candidates: readonly Move[]): Promise<void> {
    const resolvable = this.#resolvableBrokers(state);
    const moves = candidates
      .filter((move) => resolvable.has(move.target))
      .filter((move) => !this.#resting.has(move))
      .filter((move) => this.#links.hasSession(move.leader) && this.#links.hasSession(move.target))
      .slice(0, Math.max(MOVES_MIN, state.holdings.partitionCount * MOVED_SHARE));
    if (moves.length === 0) return;
    const moved = await this.#links.handOvers.run(moves, "preferred-election");
    this.#resting.afterMoves(moves, moved);
    const count = moved.filter((isMoved) => isMoved).length;
    if (count > 0) this.#logger.info("moved leadership back to preferred leaders", { partitions: count });
  }
}
