import { offsetOfName, RESET_SUFFIX } from "../../../broker/storage/files/file-names.ts";
import { holds } from "./compacted-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { LedgerRecord, PermittedElection } from "./ledger.ts";
import { evidenceOf } from "./ledger-evidence.ts";
import { GONE } from "./record-names.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/** Notes that `id` is the record at `offset`, for ever. */
export function commit(
  facts: Facts,
  partition: PartitionFacts,
  { offset, id, isAcked }: { offset: number; id: number; isAcked: boolean },
): void {
  const known = partition.committed[offset];
  if (known !== id && !enterInLedger(facts, partition, { offset, id })) return;
  if (isAcked) partition.acked[offset] = true;
  if (known !== undefined) {
    if (known === id) return;
    const what = isAcked ? "a producer has the word for another record than the one known" : "two different records";
    return facts.fail(isAcked ? 1 : 2, `${partition.name} offset ${offset}: ${what}`);
  }
  while (partition.committed.length < offset) partition.committed.push(undefined);
  partition.committed[offset] = id;
  for (const mirror of partition.mirrors.values()) {
    if (mirror.verifiedTo > offset && !holds(facts, partition, { mirror, offset, id })) mirror.verifiedTo = offset;
  }
  for (const broker of partition.members) {
    if (facts.isUnsettled(partition, broker) || offset < expectedOn(partition, broker)) continue;
    if (!holdsUnlessDamaged(facts, partition, { broker, offset, id }) && !isInTear(partition, { broker, offset }))
      return lacks(facts, partition, { broker, offset });
  }
}

/** Returns false if an election has discarded the record: the response was delayed, or is from a deposed leader. */
function enterInLedger(facts: Facts, partition: PartitionFacts, { offset, id }: { offset: number; id: number }) {
  const { ledger } = partition;
  // A producer's retry can put the same batch at the same offset in another leader epoch.
  const written = ledger.writtenAt(offset).filter((one) => one.id === id);
  const leaderEpoch = partition.mirrors.get(partition.row?.leader ?? -1)?.epochAt(offset);
  const record = written.find((one) => one.leaderEpoch === leaderEpoch) ?? written.at(-1);
  if (record === undefined) {
    facts.fail(1, `${partition.name} offset ${offset}: a client was told of a record that no replica wrote there`);
    return false;
  }
  record.committedAtMs ??= facts.nowMs;
  if (record.leaderEpoch !== leaderEpoch && offset >= (partition.remote?.end ?? 0) && record.loss !== null)
    return false;
  if (!partition.isGivenUp(offset, id)) {
    ledger.commit(record);
    return true;
  }
  ledger.entries.add(record);
  const records = record.loss === null ? [record] : [];
  lose(facts, partition, { offset, records, permit: ledger.permitAfter(record.leaderEpoch) });
  return false;
}

function holdsUnlessDamaged(
  facts: Facts,
  partition: PartitionFacts,
  { broker, offset, id }: { broker: number; offset: number; id: number },
): boolean {
  const mirror = partition.mirrors.get(broker);
  if (holds(facts, partition, { mirror, offset, id })) return true;
  const damage = partition.damage.get(broker);
  if (damage === undefined) return false;
  if (damage.isMissing(offset) || damage.overwritten.get(offset) === id) return true;
  // The record that replaced a compacted one may be in a destroyed end of the log.
  return mirror?.idAt(offset) === GONE && (damage.overwritten.size > 0 || damage.firstMissingFrom(mirror.end) !== null);
}

function expectedOn(partition: PartitionFacts, broker: number): number {
  const mirror = partition.mirrors.get(broker);
  // A follower that resets its log removes deleted records, the newest first. Recovery finishes that after a crash.
  let resetTo = 0;
  for (const name of mirror?.folder.entries.keys() ?? []) resetTo = offsetOfName(name, RESET_SUFFIX) ?? resetTo;
  const deletedTo = Math.min(resetTo, partition.droppableTo);
  const damagedFrom = partition.damage.get(broker)?.logStart ?? 0;
  return Math.max(expectedFrom(partition, mirror), damagedFrom, deletedTo, partition.adoptableTo);
}

/** First committed offset that the files of a replica lack, apart from injected damage; null if there is none. */
export function firstLacking(facts: Facts, partition: PartitionFacts, broker: number): number | null {
  const { committed } = partition;
  const mirror = partition.mirrors.get(broker);
  for (
    let offset = Math.max(mirror?.verifiedTo ?? 0, expectedOn(partition, broker));
    offset < committed.length;
    offset++
  ) {
    const id = committed[offset];
    if (id !== undefined && !holdsUnlessDamaged(facts, partition, { broker, offset, id })) return offset;
  }
  // Damage and the store excuse a record only for a while.
  const isExcused = (partition.damage.get(broker)?.overwritten.size ?? 0) > 0 || partition.adoptableTo > 0;
  if (mirror !== undefined && !isExcused) mirror.verifiedTo = Math.min(committed.length, mirror.end);
  return null;
}

/** What goes is committed and the oldest: a replica may lack what lies below its files, as long as it may be gone. */
export function expectedFrom(partition: PartitionFacts, mirror: ReplicaMirror | undefined): number {
  if (mirror === undefined) return 0;
  if (partition.remote !== null) {
    return mirror.files.length === 0 ? partition.goneTo : Math.min(mirror.start, partition.droppableTo);
  }
  let committedEnd = Math.max(partition.committed.length, partition.deletedBeforeLoss);
  while (committedEnd < mirror.start && partition.sourceGaps?.has(committedEnd) === true) committedEnd++;
  const wasCommitted = mirror.start <= committedEnd || wasCommittedAt(partition, mirror.start - 1);
  return wasCommitted && mirror.start <= partition.goneTo ? mirror.start : 0;
}

/** A replica that has missed a lossy election still applies retention to the committed records that it discarded. */
function wasCommittedAt({ ledger }: PartitionFacts, offset: number): boolean {
  const written = ledger.writtenAt(offset);
  return written.length > 0 && written.every((record) => ledger.entries.has(record));
}

function lacks(facts: Facts, partition: PartitionFacts, { broker, offset }: { broker: number; offset: number }): void {
  const isAcked = partition.acked[offset] === true;
  const row = partition.row;
  const role = row?.leader === broker ? "leader" : row?.isr.some((id) => id === broker) === true ? "isr" : "elr";
  facts.fail(
    isAcked ? 1 : 2,
    `${partition.name} offset ${offset} (${isAcked ? "acked" : "shown"}) is not in the log of broker ${broker}, ` +
      `a member (${role}) in leader epoch ${row?.leaderEpoch}, partition epoch ${row?.partitionEpoch}; ` +
      `its log ends at ${partition.mirrors.get(broker)?.end ?? 0}`,
  );
}

/** Each member holds all that is committed. */
export function checkMembers(facts: Facts, partition: PartitionFacts): void {
  if (partition.isDeleted || partition.committed.length === 0) return;
  for (const broker of partition.members) checkMember(facts, partition, broker);
}

export function checkMember(facts: Facts, partition: PartitionFacts, broker: number): void {
  if (facts.isUnsettled(partition, broker) || partition.isDeleted) return;
  const offset = firstLacking(facts, partition, broker);
  if (offset !== null && !isInTear(partition, { broker, offset })) lacks(facts, partition, { broker, offset });
}

/**
 * A fault that looks like a tear has ended the member's log at or below `offset`, and the row lists the member as torn.
 * It then cannot lead before its log is compared (limit 7).
 */
function isInTear(
  { row, mirrors, tearLike }: PartitionFacts,
  { broker, offset }: { broker: number; offset: number },
): boolean {
  const end = mirrors.get(broker)?.end ?? Number.POSITIVE_INFINITY;
  return row?.torn?.some((id) => id === broker) === true && end <= offset && tearLike.get(broker)?.has(end) === true;
}

/** An election has discarded the committed records from `offset` on. The ledger keeps them, with the evidence. */
export function discard(
  facts: Facts,
  partition: PartitionFacts,
  { offset, permit }: { offset: number; permit: PermittedElection | null },
): void {
  const records = partition.ledger.latest.splice(offset).filter((record) => record !== undefined);
  for (const mirror of partition.mirrors.values()) {
    partition.deletedBeforeLoss = Math.max(partition.deletedBeforeLoss, expectedFrom(partition, mirror));
  }
  partition.committed.length = Math.min(partition.committed.length, offset);
  // `offset` is the first lost record that is known. Unknown ones between the leader's log end and it are lost too.
  while (partition.committed.length > partition.leaderEnd && partition.committed.at(-1) === undefined) {
    partition.committed.pop();
  }
  partition.acked.length = Math.min(partition.acked.length, offset);
  for (const mirror of partition.mirrors.values()) mirror.verifiedTo = Math.min(mirror.verifiedTo, offset);
  lose(facts, partition, { offset, records, permit });
}

function lose(
  facts: Facts,
  partition: PartitionFacts,
  { offset, records, permit }: { offset: number; records: readonly LedgerRecord[]; permit: PermittedElection | null },
): void {
  partition.lostFrom = Math.min(partition.lostFrom, offset);
  for (const record of records) record.loss = evidenceOf(facts, partition, { record, permit });
  facts.losses.push({
    topic: facts.nameOf(partition.topicId),
    partition: partition.partition,
    records,
    atMs: facts.nowMs,
  });
}
