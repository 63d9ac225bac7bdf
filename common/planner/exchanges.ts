import type { BrokerDraft, PartitionDraft, TopicDraft, Totals } from "./layout.ts";
import type { Planning } from "./model.ts";
import {
  canTransfer,
  keepsTopicEven,
  LEADERSHIP,
  type Offer,
  offerOf,
  priceOf,
  type TotalsSearch,
  type Transfer,
  transfer,
} from "./transfers.ts";

/** Pairs are quadratic, so only the heaviest partitions start one, with a bounded number of partners. */
const STARTS_MAX = 256;
const TOPIC_PARTNERS_MAX = 48;
const HEAVY_PARTNERS_MAX = 16;

interface Best {
  change: number;
  transfers: readonly Transfer[];
}

/**
 * One pass of paired transfers: a broker takes one replica or leadership and passes on another. A pair can balance a
 * topic whose partitions differ in load, where a single transfer would make its counts uneven. Returns their number.
 */
export function* exchange(search: TotalsSearch, heaviestFirst: readonly PartitionDraft[]): Planning<number> {
  const heavy = heaviestFirst.slice(0, HEAVY_PARTNERS_MAX);
  let changes = 0;
  for (const partition of heaviestFirst.slice(0, STARTS_MAX)) {
    const best: Best = { change: 0, transfers: [] };
    const firsts = offersOf(search, partition);
    for (const partner of [...sample(partition.topic, partition.source.partition), ...heavy]) {
      if (partner === partition || !partner.isMovable) continue;
      for (const second of offersOf(search, partner)) {
        for (const first of firsts) consider(search, { first, second }, best);
      }
      if (search.layout.mustYield(5 * firsts.length ** 2)) yield;
    }
    for (const one of best.transfers) transfer(search, one);
    changes += best.transfers.length;
  }
  return changes;
}

function sample({ partitions }: TopicDraft, start: number): readonly PartitionDraft[] {
  if (partitions.length <= TOPIC_PARTNERS_MAX) return partitions;
  return Array.from({ length: TOPIC_PARTNERS_MAX }, (_, at) => partitions[(start + at * 7919) % partitions.length]!);
}

function offersOf(search: TotalsSearch, partition: PartitionDraft): Offer[] {
  const offers: Offer[] = [];
  for (let at = LEADERSHIP; at < partition.replicas.length; at++) {
    const offer = offerOf(search, partition, at);
    if (offer !== null) offers.push(offer);
  }
  return offers;
}

type Pair = { readonly first: Offer; readonly second: Offer };

/** The first offer goes to the broker of the second. The second goes back, or to a broker that needs no copy. */
function consider(search: TotalsSearch, pair: Pair, best: Best): void {
  const { objective } = search;
  const { first, second } = pair;
  const via = second.from;
  if ((first.at === LEADERSHIP) !== (second.at === LEADERSHIP) || !canTransfer(search, first, via)) return;
  const net: Totals = {
    replicas: 0,
    leaders: first.amount.leaders - second.amount.leaders,
    sizeBytes: first.amount.sizeBytes - second.amount.sizeBytes,
    bytesPerSecond: first.amount.bytesPerSecond - second.amount.bytesPerSecond,
  };
  const base = objective.change(via, net, 1) + priceOf(first, via);
  const { replicas, original, cause } = second.partition;
  const originals = cause === null ? [] : original;
  for (const to of second.at === LEADERSHIP ? replicas : [first.from, ...originals]) {
    const ends =
      to === first.from
        ? objective.change(to, net, -1)
        : objective.change(first.from, first.amount, -1) + objective.change(to, second.amount, 1);
    const change = base + ends + priceOf(second, to);
    if (change >= best.change || !canTransfer(search, second, to) || !keepsTopicsEven(pair, to)) continue;
    best.change = change;
    best.transfers = [
      { offer: first, to: via },
      { offer: second, to },
    ];
  }
}

function keepsTopicsEven({ first, second }: Pair, to: BrokerDraft): boolean {
  const { topic } = first.partition;
  if (topic !== second.partition.topic) return keepsTopicEven(first, second.from) && keepsTopicEven(second, to);
  if (first.at !== LEADERSHIP && to !== first.from && topic.replicasOn(first.from) <= topic.replicasOn(to))
    return false;
  const losesLeader = first.at <= 0 ? first.from : second.from;
  const gainsLeader = second.at <= 0 ? to : second.from;
  return losesLeader === gainsLeader || topic.leadersOn(losesLeader) > topic.leadersOn(gainsLeader);
}
