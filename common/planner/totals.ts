import { crowdingAt, rackCrowdingAt } from "./constraints.ts";
import type { BrokerDraft, PartitionDraft } from "./layout.ts";
import type { Planning } from "./model.ts";
import {
  canTransfer,
  keepsTopicEven,
  LEADERSHIP,
  type Offer,
  offerOf,
  priceOf,
  type TotalsSearch,
  transfer,
} from "./transfers.ts";

interface PassOptions {
  readonly of: "leaders" | "replicas";
  /** Both brokers must get closer to the mean, so that no broker gives what it must get back later. */
  readonly isDirect: boolean;
  /** Only large differences count. */
  readonly isCoarse: boolean;
}

/** One pass of single transfers that lower the objective and make no topic less even. Returns their number. */
export function* evenTotals(
  search: TotalsSearch,
  partitions: readonly PartitionDraft[],
  options: PassOptions,
): Planning<number> {
  const { layout, objective } = search;
  const donors = new Set(options.isCoarse ? objective.farAbove(layout.available, options.of) : layout.available);
  if (donors.size === 0) return 0;
  const isDonor = layout.brokers.map((one) => donors.has(one));
  const pass = new TotalsPass(search, options);
  const isLeadership = options.of === "leaders";
  for (let index = 0; index < partitions.length; index++) {
    const partition = partitions[index]!;
    let work = 2;
    for (let at = isLeadership ? 0 : partition.replicas.length - 1; at >= 0; at--) {
      if (isDonor[partition.replicas[at]!.index] === true)
        work += pass.improve(partition, isLeadership ? LEADERSHIP : at);
    }
    if (layout.mustYield(work)) yield;
  }
  return pass.changes;
}

const NO_BROKERS: readonly BrokerDraft[] = [];

class TotalsPass {
  changes = 0;
  readonly #search: TotalsSearch;
  readonly #isDirect: boolean;
  readonly #isCoarse: boolean;
  /** For each rack, an imaginary broker with the lowest of each total. What does not pay there pays nowhere. */
  #emptiest: BrokerDraft[] = [];

  constructor(search: TotalsSearch, { isDirect, isCoarse }: PassOptions) {
    this.#search = search;
    this.#isDirect = isDirect;
    this.#isCoarse = isCoarse;
  }

  /** Makes the best transfer of one replica or leadership, if any pays. Returns the work done. */
  improve(partition: PartitionDraft, at: number): number {
    const search = this.#search;
    const offer = offerOf(search, partition, at);
    if (offer === null) return 2;
    let relief = search.objective.change(offer.from, offer.amount, -1);
    if (this.#isDirect && relief >= 0) return 5;
    if (this.#isCoarse) relief += search.objective.coarseGain(offer.amount);
    const candidates = at === LEADERSHIP ? partition.replicas : this.#candidates(offer, relief);
    let best: BrokerDraft | null = null;
    let bestChange = 0;
    for (const to of candidates) {
      const burden = search.objective.change(to, offer.amount, 1);
      const change = relief + burden + priceOf(offer, to);
      if (change >= bestChange || (this.#isDirect && burden >= 0)) continue;
      if (!keepsTopicEven(offer, to) || !canTransfer(search, offer, to)) continue;
      best = to;
      bestChange = change;
    }
    if (best !== null) {
      transfer(search, { offer, to: best });
      this.#emptiest = [];
      this.changes++;
    }
    return 5 + 2 * candidates.length;
  }

  #candidates({ partition, at, from, amount, price }: Offer, relief: number): readonly BrokerDraft[] {
    const { layout, objective } = this.#search;
    const crowding = crowdingAt(partition, at, from);
    let candidates = partition.cause === null ? NO_BROKERS : partition.original;
    for (let index = 0; index < layout.racks.length; index++) {
      const rack = layout.racks[index]!;
      if (rackCrowdingAt(partition, at, rack[0]!) > crowding) continue;
      this.#emptiest[index] ??= emptiestOf(rack);
      if (relief + objective.change(this.#emptiest[index]!, amount, 1) + price >= 0) continue;
      candidates = candidates.length === 0 ? rack : candidates.concat(rack);
    }
    return candidates;
  }
}

function emptiestOf(brokers: readonly BrokerDraft[]): BrokerDraft {
  const emptiest = { ...brokers[0]! };
  for (const broker of brokers) {
    emptiest.replicas = Math.min(emptiest.replicas, broker.replicas);
    emptiest.leaders = Math.min(emptiest.leaders, broker.leaders);
    emptiest.sizeBytes = Math.min(emptiest.sizeBytes, broker.sizeBytes);
    emptiest.bytesPerSecond = Math.min(emptiest.bytesPerSecond, broker.bytesPerSecond);
  }
  return emptiest;
}
