import type { HandOverReady } from "#contract/hand-over.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { type DemotionElections, mayForceIfNeeded } from "./demotion-elections.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { Invariant, RowChange } from "./invariant.ts";

/** The leader changes, and the one before is well: it stays in sync, or its replica was to go. */
function isHandOver({ leader, removing }: PartitionRow, after: PartitionRow): boolean {
  if (leader < 0 || after.leader < 0 || after.leader === leader) return false;
  return after.isr.includes(leader) || (removing.includes(leader) && !after.replicas.includes(leader));
}

/** A leader that fails, stops or has a damaged replica is replaced whether or not it is demoted. */
function isWell(facts: Facts, { before, after }: { before: PartitionRow; after: PartitionRow }): boolean {
  const { leader } = before;
  const broker = facts.registry.get(leader);
  const isRunning = facts.registered.has(leader) && broker?.isFenced === false && !broker.isShuttingDown;
  return isRunning && after.replicas.includes(leader) && !isDamaged(after, leader);
}

/** Names the first acked record that the new leader lacks; null if it has all. */
function firstLost({ partition, after }: RowChange, acked: ReadonlyMap<number, number> | undefined): string | null {
  const heir = partition.mirrors.get(after.leader);
  for (const [offset, id] of acked ?? []) {
    const isDestroyed = partition.ledger.writtenAt(offset).some((one) => one.id === id && partition.wasDestroyed(one));
    if (partition.isMissing(after.leader, offset) || isDestroyed) continue;
    const held = heir?.idAt(offset);
    if (held === id || offset < (heir?.start ?? 0) || (held !== undefined && partition.isCompacted)) continue;
    return `${partition.name} offset ${offset}, acked with acks=1,`;
  }
  return null;
}

/** A planned change of leader loses no `acks=1` record. Neither does a forced election that was not needed. */
export function handOversLoseNothing(facts: Facts, elections: Pick<DemotionElections, "objection">): Invariant {
  /** By partition: records by offset that were acked with acks=1 in its leader epoch of now. */
  const acked = new Map<PartitionFacts, Map<number, number>>();
  /** By partition: the last leader epoch in which the leader exited, or reported that its replica has failed. */
  const failedIn = new Map<PartitionFacts, number>();
  /** By partition: the hand-over that its leader has reported as ready, until the leader may resume. */
  const ready = new Map<PartitionFacts, HandOverReady>();

  /** The forced elections that have lost a record without an excuse, unless their commit also fences the leader. */
  let needless: { readonly leader: number; readonly problem: string }[] = [];

  const check = (change: RowChange & { before: PartitionRow }): void => {
    const { partition, before, after } = change;
    const { leader } = before;
    const demotion = facts.registry.get(leader)?.demotion;
    const handOver = ready.get(partition);
    const wasReady = handOver?.leaderEpoch === before.leaderEpoch && handOver.target === after.leader;
    const move = `from ${leader} to ${after.leader}`;
    if (wasReady || !mayForceIfNeeded(demotion)) {
      const isForced = !wasReady && demotion?.reason === "Requested" && demotion.isForced === true;
      const lost = !isForced && isHandOver(before, after) ? firstLost(change, acked.get(partition)) : null;
      if (lost !== null) facts.fail(1, `${lost} was lost by a hand-over ${move}`);
    } else if (after.leader >= 0 && after.leader !== leader && isWell(facts, change)) {
      const [lost, objection] = [firstLost(change, acked.get(partition)), elections.objection(partition, before)];
      if (lost === null || objection === null) return;
      needless.push({ leader, problem: `${lost} was lost by a forced election ${move}, although ${objection}` });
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
      if (isSettled && !hasFailed) check({ ...change, before });
      acked.delete(partition);
    },
    brokerCommitted({ id, isFenced, isShuttingDown }) {
      if (isFenced || isShuttingDown) needless = needless.filter(({ leader }) => leader !== id);
    },
    commitLanded() {
      for (const { problem } of needless.splice(0)) facts.fail(1, problem);
    },
  };
}
