import type { PartitionRow } from "#contract/rows.ts";
import { CHECKED_SUFFIX, DAMAGE_NAME, EPOCHS_NAME } from "../../../broker/storage/files/file-names.ts";
import { FileNode } from "../world/disk-nodes.ts";
import { excuse } from "./committed-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { Invariant, RowChange } from "./invariant.ts";
import { GONE } from "./record-names.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/* The documented cases in which damage loses records although it left an intact copy when it happened. */

/** A replica that has left the ISR and the ELR must have the committed records again before it returns. */
export function endOverwritten(partition: PartitionFacts): void {
  for (const [broker, { overwritten }] of partition.damage) {
    if (!partition.members.includes(broker)) overwritten.clear();
  }
}

/**
 * An out-of-sync follower replaces a leader that has lost its log end, and has only some of the lost records. Like
 * that leader it cannot know of the rest, and may lack a record while an awaited replica has it. It may have
 * uncommitted records in their place.
 */
export function inheritLostEnd(
  partition: PartitionFacts,
  { before, after }: { before: PartitionRow; after: PartitionRow },
): void {
  inherit(partition, after, { source: before.leader, heir: after.leader });
}

/**
 * A follower that joins an ISR below min ISR has copied its leader's log, and lacks the same lost end. Nothing is
 * committed yet, so the records are not lost while an awaited replica has them.
 */
export function shareLostEnd({ partition, before, after }: RowChange): void {
  if (before?.leaderEpoch !== after.leaderEpoch || after.isr.length >= after.minIsr) return;
  for (const heir of after.isr) {
    if (!before.isr.includes(heir)) inherit(partition, after, { source: after.leader, heir });
  }
}

function inherit(partition: PartitionFacts, after: PartitionRow, { source, heir }: { source: number; heir: number }) {
  const lost = partition.damage.get(source);
  if (lost === undefined) return;
  const awaited = [...partition.members, ...after.lost];
  const mirror = partition.mirrors.get(heir);
  for (let offset = mirror?.start ?? 0; offset < partition.committed.length; offset++) {
    const id = partition.committed[offset];
    if (id === undefined || mirror?.idAt(offset) === id || mirror?.idAt(offset) === GONE) continue;
    if (!(lost.isMissing(offset) || lost.overwritten.get(offset) === id)) continue;
    if (!awaited.some((broker) => partition.mirrors.get(broker)?.idAt(offset) === id)) continue;
    const damage = partition.damageOf(heir);
    damage.overwritten.set(offset, id);
    damage.lastEpoch = Math.max(damage.lastEpoch, lost.lastEpoch);
  }
}

export function excuseUndetectableLoss(
  facts: Facts,
  { partition, after }: RowChange,
  tell: Invariant["excused"],
): void {
  const lostFrom = undetectableLoss(partition, after);
  if (lostFrom === null) return;
  facts.counters.undetectableLosses++;
  excuse(facts, partition, lostFrom);
  tell?.(partition, lostFrom);
}

/**
 * The limit of ADR 43: a leader has lost the end of its log without a trace, and can commit new records while no
 * replica that has the lost records is in the ISR. Returns the first lost offset, once; otherwise null.
 */
function undetectableLoss(partition: PartitionFacts, row: PartitionRow): number | null {
  const damage = partition.damage.get(row.leader);
  if (damage === undefined || row.isr.length < row.minIsr) return null;
  const end = partition.mirrors.get(row.leader)?.end ?? 0;
  const from = Math.min(
    damage.firstLostBeforeStart(end) ?? Number.POSITIVE_INFINITY,
    // A follower also overwrites destroyed records that were never committed, which loses nothing.
    ...[...damage.overwritten].flatMap(([offset, id]) => (partition.committed[offset] === id ? offset : [])),
  );
  if (from === Number.POSITIVE_INFINITY) return null;
  const epochOn = (broker: number): number | undefined => {
    const mirror = partition.mirrors.get(broker);
    return mirror?.batches[mirror.batchIndexOf(from)]?.leaderEpoch;
  };
  const hasLonger = (broker: number): boolean => {
    const epoch = epochOn(broker);
    // The leader's record in place of a lost one may be of an earlier epoch; see `inheritLostEnd`.
    return epoch !== undefined && epoch <= damage.lastEpoch && epoch !== epochOn(row.leader);
  };
  if (row.isr.some((broker) => broker !== row.leader && hasLonger(broker))) return null;
  // The process still counts the records that were destroyed while it ran, although the files end before them.
  damage.endAt(Math.max(end, from));
  return from;
}

/**
 * The limit of ADR 8: without its page cache, recovery cannot tell damage above the recovery point from a torn write,
 * and truncates there. The records after the damage are then lost on this replica, and may have no other copy.
 */
export function discardsLastCopy(
  facts: Facts,
  partition: PartitionFacts,
  what: { mirror: ReplicaMirror; fromOffset: number },
) {
  const { mirror, fromOffset } = what;
  const damage = partition.damage.get(mirror.broker);
  if (damage === undefined || partition.isDeleted) return false;
  const { broker, folder } = mirror;
  // Recovery has stored that the replica is incomplete, and the registration will report it.
  const isReported = folder.entries.has(DAMAGE_NAME) && partition.members.includes(broker);
  if (isReported && isEpochUnconfirmed(mirror)) facts.unsettled.add(broker);
  if ((damage.firstMissingFrom(mirror.start) ?? Number.POSITIVE_INFINITY) > fromOffset) return false;
  const isBrokerDoubtful = facts.damagedBrokers.has(broker) || facts.failedBrokers.has(broker);
  const isTailDoubtful = damage.isTailDoubtful || partition.torn.has(broker) || isBrokerDoubtful;
  if (!isTailDoubtful && !damage.wasLeftIncomplete && !mirror.hadUnconfirmedEnd) return false;
  if (isReported) facts.unsettled.add(broker);
  else if (folder.entries.has(DAMAGE_NAME)) damage.isTruncationUnreported = true;
  if (!isTailDoubtful) return false;
  const others = [...partition.mirrors.values()].filter((other) => other !== mirror);
  for (let offset = fromOffset; offset < mirror.endBefore; offset++) {
    const hasCopy = others.some((other) => other.end > offset && !partition.isMissing(other.broker, offset));
    if (!hasCopy && !damage.isMissing(offset)) return true;
  }
  return false;
}

/**
 * The truncated batch was the only one of its epoch, a fault has damaged the copy of the epochs, and the background
 * save had not reached the checkpoint. Nothing tells that batch from one with a damaged epoch.
 */
function isEpochUnconfirmed({ folder, batches, lastBefore, end }: ReplicaMirror): boolean {
  if (lastBefore?.baseOffset !== end || lastBefore.leaderEpoch === batches.at(-1)?.leaderEpoch) return false;
  const [checkpoint, copy] = [EPOCHS_NAME, EPOCHS_NAME + CHECKED_SUFFIX].map((name) => folder.entries.get(name));
  const entry = `\n${lastBefore.leaderEpoch} ${end}\n`;
  const isSaved = checkpoint instanceof FileNode && Buffer.from(checkpoint.content).includes(entry);
  return !isSaved && copy instanceof FileNode && copy.isDamaged;
}

/**
 * The limit of ADR 43: a replica that wins a log conflict may have uncommitted records that are damaged, and that the
 * other replicas have rightly truncated. No broker can tell that they were uncommitted, so they await a skip.
 */
export function leadsWithOnlyCopyDamaged(facts: Facts, { partition, after }: RowChange): boolean {
  const ranges = after.damaged?.find(({ broker }) => broker === after.leader)?.ranges ?? [];
  if (ranges.length === 0 || after.isr.length > 1) return false;
  // In an internal topic this would stop the coordinator, so the run fails.
  if (facts.nameOf(partition.topicId)?.startsWith("__") !== false) return false;
  const others = [...partition.mirrors.values()].filter(({ broker }) => broker !== after.leader);
  const isLast = (from: number): boolean =>
    others.every(({ broker, end }) => end <= from && !partition.isMissing(broker, from));
  return ranges.some(({ from }) => from >= partition.committed.length && isLast(from));
}
