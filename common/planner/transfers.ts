import { canEnter, canLeave } from "./constraints.ts";
import { assign, type BrokerDraft, isOriginal, type PartitionDraft, promote, type Totals } from "./layout.ts";
import { leaderAmount, replicaAmount, type Search } from "./objective.ts";

/** Even a change that adds no move must gain this share of its price, or a search would refine without end. */
const FRICTION = 0.1;

/** In place of a replica's position: only leadership moves. */
export const LEADERSHIP = -1;

/** A replica or a leadership that its broker could transfer to another broker. */
export interface Offer {
  readonly partition: PartitionDraft;
  readonly at: number;
  readonly from: BrokerDraft;
  readonly amount: Totals;
  readonly replicaPrice: number;
  readonly leaderPrice: number;
  /** The price of a transfer to a broker that had no replica before the plan. */
  readonly price: number;
}

export interface Transfer {
  readonly offer: Offer;
  readonly to: BrokerDraft;
}

export interface TotalsSearch extends Search {
  readonly hot: readonly PartitionDraft[];
}

/** Null if the replica or the leadership must stay. */
export function offerOf(search: TotalsSearch, partition: PartitionDraft, at: number): Offer | null {
  const { objective, scope, hot } = search;
  const from = partition.replicas[Math.max(0, at)]!;
  if (at === LEADERSHIP ? !from.isAvailable : !canLeave(scope, partition, at)) return null;
  // A hot partition overloads any leader, so it moves only away from another hot partition.
  if (at <= 0 && objective.isHot(partition) && leadsOne(from, hot)) return null;
  const amount = at === LEADERSHIP ? leaderAmount(partition) : replicaAmount(partition, at);
  const replicaPrice = at === LEADERSHIP ? 0 : objective.replicaPrice(partition);
  const leaderPrice = at <= 0 ? objective.leaderPrice(partition) : 0;
  const price =
    FRICTION * (replicaPrice + leaderPrice) +
    (partition.cause === null || isOriginal(partition, from) ? replicaPrice : 0) +
    (partition.cause === null || partition.original[0] === from ? leaderPrice : 0);
  return { partition, at, from, amount, replicaPrice, leaderPrice, price };
}

const leadsOne = (broker: BrokerDraft, partitions: readonly PartitionDraft[]): boolean =>
  partitions.filter(({ replicas }) => replicas[0] === broker).length === 1;

/** Negative if the transfer reverts an earlier change of the plan. */
export function priceOf({ partition, price, replicaPrice, leaderPrice }: Offer, to: BrokerDraft): number {
  if (partition.cause === null || !isOriginal(partition, to)) return price;
  return price - replicaPrice - (partition.original[0] === to ? leaderPrice : 0);
}

export const canTransfer = (search: Search, { partition, at, from }: Offer, to: BrokerDraft): boolean =>
  at === LEADERSHIP
    ? to !== from && to.isAvailable && partition.replicas.includes(to)
    : canEnter(search, partition, at, to);

export const keepsTopicEven = ({ partition: { topic }, at, from }: Offer, to: BrokerDraft): boolean =>
  (at === LEADERSHIP || topic.replicasOn(from) > topic.replicasOn(to)) &&
  (at > 0 || topic.leadersOn(from) > topic.leadersOn(to));

export function transfer({ objective }: Search, { offer: { partition, at }, to }: Transfer): void {
  if (at === LEADERSHIP) promote(partition, to);
  else assign(partition, at, to);
  partition.cause ??= objective.hasSizes || objective.hasTraffic ? "load" : "rebalance";
}
