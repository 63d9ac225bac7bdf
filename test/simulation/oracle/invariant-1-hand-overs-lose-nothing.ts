import type { HandOverReady } from "#contract/hand-over.ts";
import { isAutomatic } from "#contract/demotion.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { Invariant, RowChange } from "./invariant.ts";

/** The leader changes, and the one before is well: it stays in sync, or its replica was to go. */
function isHandOver({ leader, removing }: PartitionRow, after: PartitionRow): boolean {
  if (leader < 0 || after.leader < 0 || after.leader === leader) return false;
  return after.isr.includes(leader) || (removing.includes(leader) && !after.replicas.includes(leader));
}

/** The controller replaces a demoted leader without a ready hand-over. The old leader may stay in the ISR. */
function isForcedElection(
  facts: Facts,
  { before, after }: { before: PartitionRow; after: PartitionRow },
  ready: HandOverReady | undefined,
): boolean {
  const demotion = facts.registry.get(before.leader)?.demotion;
  const wasReady = ready?.leaderEpoch === before.leaderEpoch && ready.target === after.leader;
  return !wasReady && (isAutomatic(demotion) || demotion?.isForced === true);
}

/** A planned change of leader loses no record that a producer has the word for, those with acks=1 included. */
export function handOversLoseNothing(facts: Facts): Invariant {
  /** By partition: records by offset that were acked with acks=1 in its leader epoch of now. */
  const acked = new Map<PartitionFacts, Map<number, number>>();
  /** By partition: the last leader epoch in which the leader exited, or reported that its replica has failed. */
  const failedIn = new Map<PartitionFacts, number>();
  /** By partition: the hand-over that its leader has reported as ready, until the leader may resume. */
  const ready = new Map<PartitionFacts, HandOverReady>();

  const check = ({ partition, before, after }: RowChange & { before: PartitionRow }): void => {
    const heir = partition.mirrors.get(after.leader);
    for (const [offset, id] of acked.get(partition) ?? []) {
      const isDestroyed = partition.ledger
        .writtenAt(offset)
        .some((one) => one.id === id && partition.wasDestroyed(one));
      if (partition.isMissing(after.leader, offset) || isDestroyed) continue;
      const held = heir?.idAt(offset);
      if (held === id || offset < (heir?.start ?? 0) || (held !== undefined && partition.isCompacted)) continue;
      const what = `acked with acks=1, was lost by a hand-over from ${before.leader} to ${after.leader}`;
      return facts.fail(1, `${partition.name} offset ${offset}, ${what}`);
    }
  };
  return {
    acked(partition, { acks, baseOffset, batch, topicId }) {
      if (acks !== 1 || baseOffset < 0 || facts.isVolatile(topicId)) return;
      const leader = partition.mirrors.get(partition.row?.leader ?? -1);
      const known = acked.get(partition) ?? new Map<number, number>();
      acked.set(partition, known);
      for (const [place, id] of facts.namesOf(topicId, batch.partition)(batch.bytes, 0).entries()) {
        // An ack that was long on its way may be of a leader that died.
        if (leader?.idAt(baseOffset + place) === id) known.set(baseOffset + place, id);
      }
    },
    controllerSaid(_, message) {
      if (message.type !== "handOver" && message.type !== "handOverVoid") return;
      ready.delete(facts.partition(message.topicId, message.partition));
    },
    brokerSaid(broker, message) {
      if (message.type === "register") {
        for (const partition of ready.keys()) if (partition.row?.leader === broker) ready.delete(partition);
      }
      if (message.type === "handOverReady" && message.isReady) {
        ready.set(facts.partition(message.topicId, message.partition), message);
      }
      if (message.type !== "replicaDamage" || message.failure === undefined) return;
      const partition = facts.partition(message.topicId, message.partition);
      // The commit that replaces a failed leader can also complete its removal, so the row looks like a hand-over.
      if (partition.row?.leader === broker) failedIn.set(partition, partition.row.leaderEpoch);
    },
    processEnded(broker) {
      // A restarted leader may stay in the ISR when a follower takes over.
      for (const partition of facts.partitions.values()) {
        if (partition.row?.leader === broker) failedIn.set(partition, partition.row.leaderEpoch);
      }
    },
    rowCommitted(change) {
      const { partition, before, after } = change;
      if (before === null || after.leaderEpoch === before.leaderEpoch) return;
      const isSettled = !facts.isUnsettled(partition, after.leader) && !partition.hasRetention;
      const hasFailed = failedIn.get(partition) === before.leaderEpoch;
      const isForced = isForcedElection(facts, { before, after }, ready.get(partition));
      if (isSettled && !hasFailed && !isForced && isHandOver(before, after)) check({ ...change, before });
      acked.delete(partition);
    },
  };
}
