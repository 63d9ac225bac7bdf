import type { BrokerId } from "../base/ids.ts";
import { runAtOnce } from "../base/time-slices.ts";
import { crowdingAt, NEW_REPLICAS } from "./constraints.ts";
import { destination } from "./destinations.ts";
import { assign, type BrokerDraft, isOriginal, lowest, type PartitionDraft, remove, topicLayoutOf } from "./layout.ts";
import type { PlacementBlock, Plan, PlannerPartition, TopicModel } from "./model.ts";
import { type Search, searchOf } from "./objective.ts";
import { evenAlongPaths } from "./replica-paths.ts";

type Membership = { readonly leader: BrokerId; readonly isr: readonly BrokerId[] };

/**
 * Only adds replicas to a partition, or only removes them. Replicas that are unavailable, out of sync or in a crowded
 * rack are removed first, and the leader never.
 *
 * @param replicationFactor  ≥ 1.
 */
export function planReplicationFactor<P extends PlannerPartition>(
  model: TopicModel<P>,
  replicationFactor: number,
  membershipOf: (partition: P) => Membership,
): Plan<P> {
  const layout = topicLayoutOf(model);
  const adding = searchOf(layout, NEW_REPLICAS);
  const blocked: Plan<P>["blocked"][number][] = [];
  const reduced = new Map<PartitionDraft, Membership>();
  for (const partition of layout.partitions) {
    const { source, replicas } = partition;
    partition.isMovable = true;
    partition.cause = "rebalance";
    if (replicas.length > replicationFactor) reduced.set(partition, membershipOf(source));
    while (replicas.length > replicationFactor) remove(partition, surplusPosition(partition, membershipOf(source)));
    const reason = enlarge(adding, partition, replicationFactor);
    if (reason !== null) blocked.push({ partition: source, reason });
  }
  const correcting = searchOf(layout, {
    mayLeave: (one, at) =>
      reduced.has(one) ? at > 0 && one.replicas[at]!.id !== reduced.get(one)!.leader : NEW_REPLICAS.mayLeave(one, at),
    mayEnter: (one, _, to) => !reduced.has(one) || (isOriginal(one, to) && reduced.get(one)!.isr.includes(to.id)),
  });
  const topic = layout.partitions[0]?.topic;
  if (topic !== undefined) evenAlongPaths(correcting, topic);
  return { moves: runAtOnce(layout.moves(layout.partitions)), blocked };
}

/** Adds all missing replicas, or none. */
function enlarge(search: Search, partition: PartitionDraft, replicationFactor: number): PlacementBlock | null {
  const { replicas, source } = partition;
  while (replicas.length < replicationFactor) {
    const to = destination(search, partition, replicas.length);
    if (typeof to === "string") {
      while (replicas.length > source.replicas.length) remove(partition, replicas.length - 1);
      return to;
    }
    assign(partition, replicas.length, to);
  }
  return null;
}

function surplusPosition(partition: PartitionDraft, { leader, isr }: Membership): number {
  const { replicas, topic } = partition;
  const value = ({ id, isAvailable }: BrokerDraft): number =>
    id === leader ? 2 : Number(isAvailable && isr.includes(id));
  const crowding = (broker: BrokerDraft): number => crowdingAt(partition, replicas.indexOf(broker), broker);
  const compare = (a: BrokerDraft, b: BrokerDraft): number =>
    value(a) - value(b) ||
    crowding(b) - crowding(a) ||
    topic.replicasOn(b) - topic.replicasOn(a) ||
    b.replicas - a.replicas;
  return replicas.indexOf(lowest(replicas.toReversed(), compare)!);
}
