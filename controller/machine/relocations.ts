import type { BrokerId } from "#base/ids.ts";
import { crowding, misplacedReplica } from "#contract/failure-domains.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import type { Change } from "./changes.ts";
import { type Seat, seatsOf } from "./placement.ts";
import { isReassigning, retargeted, targetOf } from "./reassignment.ts";
import { allPartitions, partitionsWhere, type State } from "./state.ts";

/** Maximum number of moves in one rebalance plan. The next plan is computed when these moves are complete. */
const REBALANCE_MOVES_MAX = 1000;

interface Partition {
  readonly topic: TopicRow;
  readonly row: PartitionRow;
}

/** A partition that is to be reassigned. */
export interface Relocation extends Partition {
  readonly target: readonly BrokerId[];
}

/** The moves, in order, and the number of partitions that no broker can accept at the moment. */
export interface RelocationPlan {
  readonly relocations: readonly Relocation[];
  readonly unplaced: number;
}

export const NO_PLAN: RelocationPlan = { relocations: [], unplaced: 0 };

/** Starts the first moves of a plan, so that at most `countMax` reassignments run at the same time. */
export function begin(
  state: State,
  plan: RelocationPlan,
  countMax: number,
): { changes: Change[]; underWay: number; remaining: number } {
  const underWay = partitionsWhere(state, isReassigning).length;
  const changes: Change[] = [];
  for (const { row, target } of plan.relocations) {
    // A partition that is already being reassigned needs no additional slot.
    if (underWay + changes.length >= countMax && !isReassigning(row)) continue;
    const next = retargeted(row, target, state);
    // A partition that cannot be retargeted now is considered again later.
    if (typeof next !== "string" && next !== row) changes.push({ kind: "partition", row: next });
  }
  return { changes, underWay, remaining: underWay + plan.relocations.length + plan.unplaced };
}

const isDraining = (state: State, broker: BrokerId): boolean => state.brokers.get(broker)?.isDraining ?? false;

/** Why a broker cannot be drained; null when it can. The remaining brokers must be able to hold all replicas. */
export function drainProblem(state: State, broker: BrokerId): string | null {
  const leaves = (id: BrokerId): boolean => id === broker || isDraining(state, id);
  const stay = [...state.brokers.keys()].filter((id) => !leaves(id));
  for (const { topic, row } of allPartitions(state)) {
    const target = targetOf(row);
    // Replicas on brokers that are already being drained need a new broker too.
    if (!target.some(leaves) || target.length <= stay.length) continue;
    return (
      `${topic.name}-${row.partition} has ${target.length} replicas, but without broker ${broker} only ` +
      `${stay.length} broker(s) are left to hold them; add a broker or lower its replication factor`
    );
  }
  return null;
}

/** Moves every replica away from brokers that are being drained. Replicas that are already moving are skipped. */
export function drainPlan(state: State): RelocationPlan {
  const places = new Places(state);
  const relocations: Relocation[] = [];
  let unplaced = 0;
  const leaves = (broker: BrokerId): boolean => isDraining(state, broker);
  for (const { topic, row } of partitionsWhere(state, ({ replicas }) => replicas.some(leaves))) {
    let target: readonly BrokerId[] | null = targetOf(row);
    for (const leaving of target.filter(leaves)) {
      target = target === null ? null : places.replaced(target, leaving);
    }
    if (target === null) unplaced++;
    else if (target.some((broker, index) => broker !== targetOf(row)[index])) relocations.push({ topic, row, target });
  }
  return { relocations, unplaced };
}

/**
 * First come the moves that separate replicas which needlessly share a node or a rack. Then replicas move from the
 * fullest to the emptiest broker, as long as two brokers differ by more than one replica, and never onto fewer nodes or
 * racks. Each partition moves at most once.
 */
export function rebalancePlan(state: State): RelocationPlan {
  const places = new Places(state);
  const relocations: Relocation[] = [];
  const hasNodes = [...state.brokers.values()].some(({ node }) => node !== undefined);
  if (!hasNodes && places.isLevel) return NO_PLAN;
  const movable = new Map([...state.brokers.keys()].map((broker) => [broker, [] as Partition[]]));
  for (const partition of partitionsWhere(state, (row) => !isReassigning(row))) {
    if (relocations.length === REBALANCE_MOVES_MAX) break;
    const target = hasNodes ? places.separated(partition.row.replicas) : null;
    if (target !== null) relocations.push({ ...partition, target });
    else for (const broker of partition.row.replicas) movable.get(broker)?.push(partition);
  }
  while (relocations.length < REBALANCE_MOVES_MAX) {
    const next = places.levelling(movable);
    if (next === null) break;
    relocations.push(next);
  }
  return { relocations, unplaced: 0 };
}

/**
 * Changes the replication factor of a topic's partitions. New replicas go to other racks and the emptiest brokers.
 * Replicas on brokers that are down, drained or in a crowded rack are removed first, and the leader last.
 *
 * @param replicationFactor  ≥ 1.
 */
export function resizePlan(state: State, topic: TopicRow, replicationFactor: number): RelocationPlan {
  const places = new Places(state);
  const relocations: Relocation[] = [];
  let unplaced = 0;
  for (const row of state.partitions.get(topic.topicId) ?? []) {
    let target: readonly BrokerId[] | null = targetOf(row);
    if (target.length === replicationFactor) continue;
    while (target !== null && target.length < replicationFactor) target = places.enlarged(target);
    while (target !== null && target.length > replicationFactor) target = places.reduced(target, row);
    if (target === null) unplaced++;
    else relocations.push({ topic, row, target });
  }
  return { relocations, unplaced };
}

/** The brokers that can receive replicas, with their load while a plan is computed. */
class Places {
  readonly #seats: Map<BrokerId, Seat>;
  readonly #available: readonly Seat[];
  /** Pairs of donor and receiver between which no replica can move. */
  readonly #exhausted = new Set<string>();
  readonly #chosen = new Set<Partition>();

  constructor(state: State) {
    this.#seats = new Map(seatsOf(state).map((seat) => [seat.id, seat]));
    this.#available = [...this.#seats.values()].filter((seat) => seat.isAvailable);
  }

  get isLevel(): boolean {
    const counts = this.#available.map(({ replicas }) => replicas);
    return Math.max(...counts) - Math.min(...counts) <= 1;
  }

  /** The assignment with another broker instead of `leaving`; null when no broker is available. */
  replaced(target: readonly BrokerId[], leaving: BrokerId): BrokerId[] | null {
    const isFirst = target[0] === leaving;
    const best = this.#bestBeside(
      target.filter((broker) => broker !== leaving),
      { without: target, isFirst },
    );
    if (best === null) return null;
    this.#moved({ from: leaving, to: best.id, isFirst });
    return target.map((broker) => (broker === leaving ? best.id : broker));
  }

  /** The assignment with one more broker; null when no broker is available. */
  enlarged(target: readonly BrokerId[]): BrokerId[] | null {
    const best = this.#bestBeside(target, { without: target, isFirst: false });
    if (best === null) return null;
    best.replicas++;
    return [...target, best.id];
  }

  /** The assignment with one broker fewer. */
  reduced(target: readonly BrokerId[], { leader, isr }: PartitionRow): BrokerId[] {
    const cost = (broker: BrokerId): number[] => {
      const seat = this.#seats.get(broker);
      const crowded = seat === undefined ? 0 : crowding(seat, this.#seatsOf(target, broker));
      const isUseful = seat?.isAvailable === true && isr.includes(broker);
      return [broker === leader ? 1 : 0, isUseful ? 1 : 0, -crowded, -(seat?.replicas ?? 0)];
    };
    const [leaving] = target.toReversed().toSorted((a, b) => compare(cost(a), cost(b)));
    const seat = leaving === undefined ? undefined : this.#seats.get(leaving);
    if (seat !== undefined) seat.replicas--;
    return target.filter((broker) => broker !== leaving);
  }

  #bestBeside(
    others: readonly BrokerId[],
    { without, isFirst }: { without: readonly BrokerId[]; isFirst: boolean },
  ): Seat | null {
    const free = this.#available.filter((seat) => !without.includes(seat.id));
    const beside = this.#seatsOf(others);
    const rank = (seat: Seat): number[] => [crowding(seat, beside), isFirst ? seat.leaders : 0, seat.replicas, seat.id];
    return free.length === 0 ? null : free.reduce((a, b) => (compare(rank(a), rank(b)) <= 0 ? a : b));
  }

  /** The assignment spread over more nodes or racks; null when it is already spread as widely as possible. */
  separated(replicas: readonly BrokerId[]): BrokerId[] | null {
    const misplaced = misplacedReplica(this.#seatsOf(replicas), this.#available);
    const target = misplaced === null ? null : this.replaced(replicas, misplaced.id);
    return target === null ? null : (this.separated(target) ?? target);
  }

  /** One move that evens out the brokers' load; null when there is none. Each partition is chosen once. */
  levelling(movable: ReadonlyMap<BrokerId, readonly Partition[]>): Relocation | null {
    const byFill = this.#available.toSorted((a, b) => a.replicas - b.replicas || a.id - b.id);
    for (const receiver of byFill) {
      for (const donor of byFill.toReversed()) {
        if (donor.replicas - receiver.replicas <= 1) break;
        const chosen = this.#transferable(movable.get(donor.id) ?? [], { donor, receiver });
        if (chosen === null) continue;
        const { replicas } = chosen.row;
        this.#chosen.add(chosen);
        this.#moved({ from: donor.id, to: receiver.id, isFirst: replicas[0] === donor.id });
        return { ...chosen, target: replicas.map((broker) => (broker === donor.id ? receiver.id : broker)) };
      }
    }
    return null;
  }

  #transferable(held: Iterable<Partition>, { donor, receiver }: { donor: Seat; receiver: Seat }): Partition | null {
    const pair = `${donor.id} ${receiver.id}`;
    if (this.#exhausted.has(pair)) return null;
    // Preferred leadership moves with the replica only if the receiver is the preferred leader of too few partitions.
    const wantsFirst = donor.leaders - receiver.leaders > 1;
    let secondBest: Partition | null = null;
    for (const partition of held) {
      const { replicas } = partition.row;
      const isWanted = (replicas[0] === donor.id) === wantsFirst;
      if ((!isWanted && secondBest !== null) || replicas.includes(receiver.id) || this.#chosen.has(partition)) continue;
      const others = this.#seatsOf(replicas, donor.id);
      if (crowding(receiver, others) > crowding(donor, others)) continue;
      if (isWanted) return partition;
      secondBest = partition;
    }
    if (secondBest === null) this.#exhausted.add(pair);
    return secondBest;
  }

  #seatsOf(brokers: readonly BrokerId[], except?: BrokerId): Seat[] {
    const seats: Seat[] = [];
    for (const broker of brokers) {
      const seat = this.#seats.get(broker);
      if (seat !== undefined && broker !== except) seats.push(seat);
    }
    return seats;
  }

  #moved({ from, to, isFirst }: { from: BrokerId; to: BrokerId; isFirst: boolean }): void {
    const [donor, receiver] = [this.#seats.get(from), this.#seats.get(to)];
    if (donor !== undefined) donor.replicas--;
    if (receiver !== undefined) receiver.replicas++;
    if (!isFirst) return;
    if (donor !== undefined) donor.leaders--;
    if (receiver !== undefined) receiver.leaders++;
  }
}

/** Compares by the first number that differs. */
function compare(a: readonly number[], b: readonly number[]): number {
  for (const [index, value] of a.entries()) {
    const difference = value - (b[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}
