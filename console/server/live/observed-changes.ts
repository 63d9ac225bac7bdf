/* The timeline of a cluster that reports no events: the differences between consecutive polls. */
import type { ClusterEvent, EventCause, EventEffect, TopicChange } from "#contract/cluster-events.ts";
import { timelineOf } from "../../../client/admin/timeline.ts";
import type { ClusterState, PartitionState, TimelineEntry, TopicState } from "../../api/cluster-state.ts";

type Topology = Pick<ClusterState, "brokers" | "topics">;

/**
 * Each type of observation becomes an event with a similar cause, so that `timelineOf` merges, classifies and words
 * it like a reported event. The cause itself is a guess, and is never shown.
 */
const STAND_INS = {
  brokerLeft: "session-timeout",
  brokerJoined: "broker-joined",
  created: "topic-created",
  grown: "topic-grown",
  deleted: "topic-deleted",
  reassigned: "reassignment",
  elected: "preferred-election",
  shrank: "follower-lagging",
  grew: "follower-caught-up",
} as const satisfies Record<string, EventCause>;

type Observation = keyof typeof STAND_INS;
type Note = (observation: Observation, change: TopicChange) => void;

const OBSERVATIONS = Object.keys(STAND_INS) as Observation[];

/** The changes from one poll to the next. Those that involve a broker that left or joined belong to its event. */
export function observedEvents(before: Topology, after: Topology, atMs: number): ClusterEvent[] {
  const [wasAlive, isAlive] = [before, after].map(({ brokers }) => brokers.flatMap((b) => (b.isAlive ? b.id : [])));
  const left = wasAlive!.filter((id) => !isAlive!.includes(id));
  const joined = isAlive!.filter((id) => !wasAlive!.includes(id));
  const changes = new Map<Observation, TopicChange[]>();
  if (left.length > 0) changes.set("brokerLeft", []);
  if (joined.length > 0) changes.set("brokerJoined", []);
  const note: Note = (observation, change) => {
    if (!changes.has(observation)) changes.set(observation, []);
    changes.get(observation)!.push(change);
  };
  if (before.topics !== after.topics) {
    const remaining = new Map(before.topics.map((topic) => [topic.name, topic]));
    for (const topic of after.topics) {
      const old = remaining.get(topic.name);
      remaining.delete(topic.name);
      if (old === undefined) note("created", wholeTopic(topic, "created"));
      else if (old.partitions !== topic.partitions) notePartitions([old, topic], { left, joined, note });
    }
    for (const topic of remaining.values()) note("deleted", wholeTopic(topic, "deleted"));
  }
  return OBSERVATIONS.filter((observation) => changes.has(observation)).map((observation) => {
    const brokers = observation === "brokerLeft" ? left : observation === "brokerJoined" ? joined : [];
    return {
      // Keeps the ids of one poll's events distinct from each other, and from those of reported events.
      controllerEpoch: -1 - OBSERVATIONS.indexOf(observation),
      atMs,
      cause: STAND_INS[observation],
      brokers,
      isClusterWide: brokers.length > 0,
      isPartial: false,
      changes: changes.get(observation)!,
    };
  });
}

const wholeTopic = ({ name, partitions }: TopicState, effect: EventEffect): TopicChange => ({
  topic: name,
  effect,
  partitions: [...partitions.keys()],
});

function notePartitions(
  [before, after]: readonly [TopicState, TopicState],
  { left, joined, note }: { left: readonly number[]; joined: readonly number[]; note: Note },
): void {
  for (const [index, partition] of after.partitions.entries()) {
    const old = before.partitions[index];
    if (old === partition) continue;
    const effects: readonly EventEffect[] = old === undefined ? ["created"] : effectsOf(old, partition);
    let observation: Observation = effects.includes("isr-grew") ? "grew" : "shrank";
    if (old === undefined) observation = "grown";
    else if (old.isr.some((id) => left.includes(id))) observation = "brokerLeft";
    else if (partition.isr.some((id) => joined.includes(id))) observation = "brokerJoined";
    else if (effects.some((effect) => effect.startsWith("reassignment"))) observation = "reassigned";
    else if (old.leader !== partition.leader) observation = "elected";
    for (const effect of effects) note(observation, { topic: after.name, effect, partitions: [index] });
  }
}

function effectsOf(before: PartitionState, after: PartitionState): EventEffect[] {
  const effects: EventEffect[] = [];
  if (before.leader !== after.leader) effects.push(after.leader < 0 ? "offline" : "elected");
  const hasShrunk = before.isr.some((id) => !after.isr.includes(id) && after.replicas.includes(id));
  const hasGrown = after.isr.some((id) => !before.isr.includes(id));
  if (hasShrunk) effects.push("isr-shrank");
  if (hasGrown) effects.push("isr-grew");
  const [wasBelow, isBelow] = [before, after].map(({ health }) => health === "under-min-isr");
  if (hasShrunk && isBelow && !wasBelow) effects.push("under-min-isr");
  if (hasGrown && wasBelow && !isBelow) effects.push("min-isr-restored");
  const isReassigned = before.replicas.join() !== after.replicas.join();
  if (after.adding !== undefined) {
    if (isReassigned) effects.push("reassignment-started");
  } else if (isReassigned || before.adding !== undefined) {
    const isCancelled = before.adding?.every((id) => !after.replicas.includes(id)) ?? false;
    effects.push(isCancelled ? "reassignment-cancelled" : "reassignment-completed");
  }
  return effects;
}

/** @param events  From `observedEvents`, oldest first. */
export function observedTimeline(events: readonly ClusterEvent[]): TimelineEntry[] {
  const byId = new Map(events.map((event) => [`${event.controllerEpoch}-${event.atMs}`, event]));
  return timelineOf(events).map((item) => {
    const { brokers, cause } = byId.get(item.id)!;
    if (brokers.length === 0) return { ...item, cause: null };
    const who = `${brokers.length === 1 ? "Broker" : "Brokers"} ${brokers.join(", ")}`;
    const what = `${who} ${cause === STAND_INS.brokerLeft ? "left" : "joined"} the cluster`;
    return { ...item, cause: null, effect: item.partitions.length === 0 ? what : `${what}; ${item.effect}` };
  });
}
