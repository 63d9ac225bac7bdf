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

/**
 * One pass of single transfers that lower the objective and leave every topic as even as it is. Returns their number.
 *
 * @param pass.isDirect  Both brokers must get closer to the mean, so that no broker gives what it must get back later.
 */
export function* evenTotals(
  search: TotalsSearch,
  partitions: readonly PartitionDraft[],
  pass: { readonly of: "leaders" | "replicas"; readonly isDirect: boolean },
): Planning<number> {
  const totals = new TotalsPass(search, pass.isDirect);
  for (let index = 0; index < partitions.length; index++) {
    const partition = partitions[index]!;
    let work = 0;
    if (pass.of === "leaders") work = totals.improve(partition, LEADERSHIP);
    else for (let at = partition.replicas.length - 1; at >= 0; at--) work += totals.improve(partition, at);
    if (search.layout.mustYield(work)) yield;
  }
  return totals.changes;
}

class TotalsPass {
  changes = 0;
  readonly #search: TotalsSearch;
  readonly #isDirect: boolean;
  /** An imaginary broker with the lowest of each total. What does not pay there pays nowhere. */
  #emptiest: BrokerDraft | null = null;

  constructor(search: TotalsSearch, isDirect: boolean) {
    this.#search = search;
    this.#isDirect = isDirect;
  }

  /** Makes the best transfer of one replica or leadership, if any pays. Returns the work done. */
  improve(partition: PartitionDraft, at: number): number {
    const search = this.#search;
    const offer = offerOf(search, partition, at);
    if (offer === null) return 2;
    const relief = search.objective.change(offer.from, offer.amount, -1);
    if (this.#isDirect && relief >= 0) return 5;
    const candidates = at === LEADERSHIP ? partition.replicas : this.#candidates(offer, relief);
    let best: BrokerDraft | null = null;
    let bestChange = 0;
    for (const to of candidates) {
      if (!keepsTopicEven(offer, to)) continue;
      const burden = search.objective.change(to, offer.amount, 1);
      const change = relief + burden + priceOf(offer, to);
      if (change >= bestChange || (this.#isDirect && burden >= 0) || !canTransfer(search, offer, to)) continue;
      best = to;
      bestChange = change;
    }
    if (best !== null) {
      transfer(search, { offer, to: best });
      this.#emptiest = null;
      this.changes++;
    }
    return 5 + 2 * candidates.length;
  }

  #candidates({ partition, amount, price }: Offer, relief: number): readonly BrokerDraft[] {
    const { layout, objective } = this.#search;
    this.#emptiest ??= emptiestOf(layout.available);
    if (relief + objective.change(this.#emptiest, amount, 1) + price < 0) return layout.available;
    return partition.cause === null ? [] : partition.source.replicas.map((id) => layout.broker(id));
  }
}

function emptiestOf(brokers: readonly BrokerDraft[]): BrokerDraft {
  const emptiest = { ...brokers[0]! };
  let traffic = Infinity;
  for (const broker of brokers) {
    emptiest.replicas = Math.min(emptiest.replicas, broker.replicas);
    emptiest.leaders = Math.min(emptiest.leaders, broker.leaders);
    emptiest.sizeBytes = Math.min(emptiest.sizeBytes, broker.sizeBytes);
    emptiest.trafficCost = Math.min(emptiest.trafficCost, broker.trafficCost);
    traffic = Math.min(traffic, broker.trafficCost * broker.bytesPerSecond);
  }
  emptiest.bytesPerSecond = traffic / emptiest.trafficCost;
  return emptiest;
}
