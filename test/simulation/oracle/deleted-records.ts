import { RESET_SUFFIX } from "../../../broker/storage/files/file-names.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { LedgerRecord } from "./ledger.ts";
import { GONE } from "./record-names.ts";
import { batchIndexOf, type ReplicaMirror } from "./replica-mirror.ts";

/* After a lossy election an offset can name several records. A log start deletes only one of them. */

interface LogStartMove {
  readonly mirror: ReplicaMirror;
  /** What the replica's files held before the move. */
  readonly log: ReplicaMirror["before"];
  readonly from: number;
  readonly to: number;
}

/** A broker's checkpoint has this log start. */
export function noteStoredLogStart(
  facts: Facts,
  partition: PartitionFacts,
  { broker, logStart }: { broker: number; logStart: number },
): void {
  const mirror = partition.mirrors.get(broker);
  const before = partition.storedLogStarts.get(broker) ?? 0;
  partition.storedLogStarts.set(broker, logStart);
  partition.storedLogStart = Math.max(partition.storedLogStart, logStart);
  if (mirror === undefined) return;
  noteMove(facts, partition, { mirror, log: mirror, from: Math.min(before, mirror.start), to: logStart });
}

/** The replica's files start later than before. Returns the lost records that it has removed without a right to. */
export function noteRemovedSegments(facts: Facts, partition: PartitionFacts, mirror: ReplicaMirror): LedgerRecord[] {
  return noteMove(facts, partition, { mirror, log: mirror.before, from: mirror.before.start, to: mirror.start });
}

/** Returns the replica's intact records that the log start has passed, although it refers to other records. */
function noteMove(facts: Facts, partition: PartitionFacts, move: LogStartMove): LedgerRecord[] {
  const { ledger, belowLogStart } = partition;
  const { start, ids, batches } = move.log;
  const passed: LedgerRecord[] = [];
  for (let offset = move.from; offset < move.to; offset++) {
    const batch = batches[batchIndexOf(batches, offset)];
    // Outside the replica's files, the log start refers to the committed record, unless that is newer than the files.
    const isInFiles = batch !== undefined && offset >= start;
    const record = isInFiles ? ledger.find({ offset, leaderEpoch: batch.leaderEpoch }) : ledger.latest[offset];
    if (record === undefined || (batch !== undefined && record.leaderEpoch > batch.leaderEpoch)) continue;
    if (record.loss === null || !isOfNewerLog(facts, partition, { ...move, record })) belowLogStart.add(record);
    else if (batch?.isIntact === true && ids[offset - start] !== GONE) passed.push(record);
  }
  return passed;
}

/**
 * Whether a late replica has taken its log start from a leader that lacks the record. A broker that has missed the
 * election is fenced, and still applies retention to its own log.
 */
function isOfNewerLog(
  facts: Facts,
  { row, ledger, belowLogStart }: PartitionFacts,
  { mirror, log, to, record }: LogStartMove & { record: LedgerRecord },
): boolean {
  if (to > log.start + log.ids.length) return true;
  if (mirror.folder.entries.keys().some((name) => name.endsWith(RESET_SUFFIX))) return true;
  if (facts.registry.get(mirror.broker)?.isFenced !== false || row?.isr.some((id) => id === mirror.broker))
    return false;
  return ledger.writtenAt(record.offset).some((one) => one.leaderEpoch > record.leaderEpoch && belowLogStart.has(one));
}
