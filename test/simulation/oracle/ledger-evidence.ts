import { isCoordinatorTopic } from "#contract/internal-topics.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { Evidence, LedgerRecord, PermittedElection } from "./ledger.ts";
import {
  DEAD_LETTER_TOPIC,
  meaningOfBatch,
  meaningOfCoordinatorRecord,
  meaningOfDeadLetter,
} from "./record-meaning.ts";
import { GONE } from "./record-names.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/* What the simulated disks show about the records of a ledger. No broker is asked. */

/** Notes the records from `fromOffset` on that no replica has written before. */
export function noteWrites(facts: Facts, mirror: ReplicaMirror, fromOffset: number): void {
  const { ledger } = facts.partition(mirror.topicId, mirror.partition);
  const topic = facts.nameOf(mirror.topicId);
  const hasLetters = topic === DEAD_LETTER_TOPIC;
  const isDecoded = hasLetters || isCoordinatorTopic(topic);
  for (const batch of mirror.batches.slice(mirror.batchIndexOf(fromOffset))) {
    const { baseOffset, leaderEpoch } = batch;
    if (ledger.find({ offset: baseOffset, leaderEpoch }) !== undefined) continue;
    const segment = isDecoded && !batch.isControl ? mirror.files.findLast(({ start }) => start <= baseOffset) : null;
    const records = segment ? recordsOf(segment.file.content, batch.at) : [];
    const meanings = Array.from(records, (record) =>
      hasLetters ? meaningOfDeadLetter(batch, record) : meaningOfCoordinatorRecord(topic, batch, record),
    );
    for (const [place, id] of mirror.idsOf(batch).entries()) {
      const [offset, meaning] = [baseOffset + place, meanings[place] ?? meaningOfBatch(batch)];
      ledger.write({ offset, leaderEpoch, id, writtenAtMs: facts.nowMs, deletedBy: [], loss: null, ...meaning });
    }
  }
}

/** The broker has truncated its log at `fromOffset`, or has removed the replica. Returns the deleted records. */
export function noteDeletion(partition: PartitionFacts, mirror: ReplicaMirror, fromOffset: number): LedgerRecord[] {
  const deleted: LedgerRecord[] = [];
  const isRemoved = partition.mirrors.get(mirror.broker) !== mirror;
  const { start, ids, batches } = isRemoved ? mirror : mirror.before;
  for (const { baseOffset, count, leaderEpoch, isIntact } of batches) {
    if (!isIntact) continue;
    for (let offset = Math.max(baseOffset, fromOffset); offset < baseOffset + count; offset++) {
      if (ids[offset - start] === GONE || (!isRemoved && mirror.epochAt(offset) === leaderEpoch)) continue;
      const record = partition.ledger.find({ offset, leaderEpoch });
      if (record !== undefined) deleted.push(record);
    }
  }
  for (const { deletedBy } of deleted) deletedBy.push(mirror.broker);
  return deleted;
}

/** The brokers whose files hold an intact copy, whether or not they are running or in sync. */
export function holdersOf(partition: PartitionFacts, record: { offset: number; leaderEpoch: number }): number[] {
  const { offset, leaderEpoch } = record;
  const isInSegment = (mirror: ReplicaMirror): boolean =>
    mirror.epochAt(offset) === leaderEpoch &&
    mirror.idAt(offset) !== GONE &&
    !partition.isMissing(mirror.broker, offset);
  const isInWal = ({ broker }: ReplicaMirror): boolean =>
    (partition.onlyInWal.get(broker) ?? []).some(
      (batch) =>
        batch.leaderEpoch === leaderEpoch && offset >= batch.baseOffset && offset < batch.baseOffset + batch.count,
    );
  return [...partition.mirrors.values()].filter((one) => isInSegment(one) || isInWal(one)).map(({ broker }) => broker);
}

/** The replicas that have the record after a gap, if it directly continues the last epoch of the elected log. */
function extendersOf({ row, mirrors }: PartitionFacts, { offset, leaderEpoch, strandedOn }: LedgerRecord): number[] {
  const elected = mirrors.get(row?.leader ?? -1);
  if (elected?.end !== offset || elected.epochAt(offset - 1) !== leaderEpoch) return [];
  return row!.replicas.filter((broker) => strandedOn?.has(broker) === true);
}

export function evidenceOf(
  facts: Facts,
  partition: PartitionFacts,
  { record, permit }: { record: LedgerRecord; permit: PermittedElection | null },
): Evidence {
  const { offset, leaderEpoch } = record;
  const isCompacted = partition.isCompacted && partition.goneIn[offset] === leaderEpoch;
  const extenders = extendersOf(partition, record);
  // A forced election does not wait for the replicas to fill each other's gaps.
  const skipped = permit?.permit === "forcedElection" ? extenders : [];
  return {
    atMs: facts.nowMs,
    heldBy: [...holdersOf(partition, record), ...extenders],
    deletedBy: [...new Set(record.deletedBy)],
    isStranded: (record.strandedOn?.size ?? 0) > 0,
    permit: permit?.permit ?? null,
    present: permit?.present.filter((broker) => !skipped.includes(broker)) ?? [],
    isObsolete: isCompacted || partition.wasDeleted(record),
    isDestroyed: partition.wasDestroyed(record),
    hadPowerLoss: partition.powerLostAtMs >= record.writtenAtMs,
    mustBeSynced: facts.syncing.mustBeSynced(partition, record),
  };
}
