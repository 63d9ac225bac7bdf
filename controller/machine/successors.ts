import type { BrokerId } from "#base/ids.ts";
import { addCount } from "#base/maps.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Move } from "./decision.ts";
import { canTakeOver, moveOf } from "./leader-moves.ts";
import type { State } from "./state.ts";

type Counts = Map<BrokerId, number>;

/** A partition that needs a new leader, with the replicas that are equally fit to lead it. */
interface Vacancy {
  readonly row: PartitionRow;
  readonly candidates: readonly BrokerId[];
}

/**
 * Chooses new leaders for the partitions that the `departing` brokers lead. Each topic's leaders are spread as evenly
 * as the ISRs allow; ties go to the broker that leads the fewest partitions, then by assignment order. A partition
 * without an available in-sync replica has no entry.
 */
export function successorsOf(state: State, departing: ReadonlySet<BrokerId>): Map<PartitionRow, BrokerId> {
  const totals: Counts = new Map();
  const affected: (readonly PartitionRow[])[] = [];
  for (const { topicId } of state.topics.values()) {
    const rows = state.partitions.get(topicId) ?? [];
    for (const { leader } of rows) addCount(totals, leader, 1);
    if (rows.some(({ leader }) => departing.has(leader))) affected.push(rows);
  }
  const successors = new Map<PartitionRow, BrokerId>();
  for (const rows of affected) {
    const leaders = new TopicLeaders(rows, { totals, successors });
    for (const row of rows) {
      const candidates = departing.has(row.leader) ? candidatesOf(state, row, departing) : [];
      if (candidates.length > 0) leaders.fill({ row, candidates });
    }
  }
  return successors;
}

/** The leadership transfers of a controlled shutdown or a demotion. */
export const movesAwayFrom = (state: State, broker: BrokerId): Move[] =>
  Array.from(successorsOf(state, new Set([broker])), ([row, target]) => moveOf(row, target));

/** Avoids a choice that needs a second transfer: to an intact replica, to the target, or to the preferred leader. */
function candidatesOf(state: State, row: PartitionRow, departing: ReadonlySet<BrokerId>): BrokerId[] {
  const eligible = row.replicas.filter((broker) => !departing.has(broker) && canTakeOver(state, row, broker));
  const intact = preferring(eligible, (broker) => !isDamaged(row, broker));
  const staying = preferring(intact, (broker) => !row.removing.includes(broker));
  return preferring(staying, (broker) => broker === row.replicas[0]);
}

const preferring = (brokers: BrokerId[], isPreferred: (broker: BrokerId) => boolean): BrokerId[] =>
  brokers.some(isPreferred) ? brokers.filter(isPreferred) : brokers;

/**
 * The leaders of one topic. A greedy choice can take the only candidate of a later partition, so earlier choices are
 * revised along augmenting paths, as in bipartite matching.
 */
class TopicLeaders {
  readonly #counts: Counts = new Map();
  readonly #totals: Counts;
  readonly #successors: Map<PartitionRow, BrokerId>;
  /** By the chosen broker, then by another candidate: the vacancies that could pass from the one to the other. */
  readonly #alternatives = new Map<BrokerId, Map<BrokerId, Vacancy[]>>();

  constructor(rows: readonly PartitionRow[], shared: { totals: Counts; successors: Map<PartitionRow, BrokerId> }) {
    for (const { leader } of rows) addCount(this.#counts, leader, 1);
    this.#totals = shared.totals;
    this.#successors = shared.successors;
  }

  fill(vacancy: Vacancy): void {
    const reachedBy = new Map<BrokerId, Vacancy>(vacancy.candidates.map((broker) => [broker, vacancy]));
    let best = vacancy.candidates[0]!;
    // A breadth-first search: the iteration also visits the entries that it adds.
    for (const broker of reachedBy.keys()) {
      if (this.#leadsFewer(broker, { than: best })) best = broker;
      for (const [other, vacancies] of this.#alternatives.get(broker) ?? []) {
        if (reachedBy.has(other)) continue;
        while (vacancies.length > 0 && this.#successors.get(vacancies.at(-1)!.row) !== broker) vacancies.pop();
        if (vacancies.length > 0) reachedBy.set(other, vacancies.at(-1)!);
      }
    }
    addCount(this.#counts, best, 1);
    addCount(this.#totals, best, 1);
    let broker: BrokerId | undefined = best;
    while (broker !== undefined) broker = this.#assign(reachedBy.get(broker)!, broker);
  }

  #leadsFewer(broker: BrokerId, { than }: { than: BrokerId }): boolean {
    const difference = (counts: Counts): number => (counts.get(broker) ?? 0) - (counts.get(than) ?? 0);
    return (difference(this.#counts) || difference(this.#totals)) < 0;
  }

  /** Returns the broker that was chosen before. Its entries in `#alternatives` are dropped when they are next read. */
  #assign(vacancy: Vacancy, broker: BrokerId): BrokerId | undefined {
    const previous = this.#successors.get(vacancy.row);
    this.#successors.set(vacancy.row, broker);
    const alternatives = this.#alternatives.getOrInsertComputed(broker, () => new Map<BrokerId, Vacancy[]>());
    for (const other of vacancy.candidates) {
      if (!alternatives.has(other)) alternatives.set(other, []);
      if (other !== broker) alternatives.get(other)!.push(vacancy);
    }
    return previous;
  }
}
