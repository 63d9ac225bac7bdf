import { entryIn } from "./entry-in.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { Invariant } from "./invariant.ts";
import type { LedgerRecord } from "./ledger.ts";
import { mayHaveSequenceGap } from "./lossy-elections.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";
import { GONE } from "./record-names.ts";

interface Progress {
  /** Everything below was looked at. */
  nextOffset: number;
  /** Of the last one looked at. */
  leaderEpoch: number;
  /** Some was gone before it could be looked at. */
  hasJumped: boolean;
  /** By producer id and epoch: the sequence that must come next, and the offset behind its last record. */
  readonly next: Map<string, { readonly sequence: number; readonly endOffset: number }>;
}

const nothingSeen = (): Progress => ({ nextOffset: 0, leaderEpoch: 0, hasJumped: false, next: new Map() });

/** Whether the leader has the offset in another epoch. After a loss a reader can return above such an offset. */
function isWrittenAgain(partition: PartitionFacts, gone: { offset: number; leaderEpoch: number }): boolean {
  if (!partition.hasLost && partition.unclean === null) return false;
  const leader = partition.mirrors.get(partition.row?.leader ?? -1);
  const current = leader?.batches[leader.batchIndexOf(gone.offset)];
  return current !== undefined && current.leaderEpoch !== gone.leaderEpoch;
}

const logStartOf = ({ remote, mirrors, row, goneTo }: PartitionFacts): number =>
  remote === null ? (mirrors.get(row?.leader ?? -1)?.start ?? 0) : goneTo;

/** As in Kafka, a replica that was copied after retention removed every batch of a producer accepts any sequence. */
const isCopiedWithout = ({ hasRetention, goneTo, mirrors }: PartitionFacts, endOffset: number): boolean =>
  hasRetention && endOffset <= goneTo && mirrors.values().some(({ copiedFrom }) => endOffset <= copiedFrom);

const isSameBatch = (record: LedgerRecord, retry: MirroredBatch): boolean =>
  record.producerId === retry.producerId &&
  record.producerEpoch === retry.producerEpoch &&
  record.baseSequence === retry.baseSequence;

/** As in Kafka, a leader cannot recognize the retry of a committed batch that was deleted before it copied the log. */
export function wasDeletedBeforeCopy(partition: PartitionFacts, retry: MirroredBatch, leader: number): boolean {
  const copiedFrom = partition.mirrors.get(leader)?.copiedFrom ?? 0;
  // A replica of a tiered partition gets the producer state from the object store.
  if (!partition.hasRetention || partition.remote !== null) return false;
  return [...partition.ledger.entries].some((record) => record.offset < copiedFrom && isSameBatch(record, retry));
}

/** Whether faults destroyed every copy of the retried batch, and the leader has a placeholder at its offset. */
export function wasSkipped(partition: PartitionFacts, retry: MirroredBatch, leader: number): boolean {
  const mirror = partition.mirrors.get(leader);
  return [...partition.ledger.written()].some(
    (record) => isSameBatch(record, retry) && partition.wasDestroyed(record) && mirror?.idAt(record.offset) === GONE,
  );
}

/**
 * The order of a mirrored log is its source's (invariant 37), and new producers reuse the source's ids. So the check
 * starts at the marker that closes the log, or at the first local record if that marker was deleted unread.
 */
function isAfterSource(partition: PartitionFacts, state: Progress, batch: MirroredBatch): boolean {
  if (partition.sourceGaps === null || state.nextOffset > 0) return true;
  const { baseOffset: offset, leaderEpoch, isControl, forgetsProducers } = batch;
  const id = partition.ledger.find({ offset, leaderEpoch })?.id ?? GONE;
  if (!forgetsProducers && (isControl || id === GONE || id === partition.sourceIds[offset])) return false;
  state.nextOffset = offset;
  state.hasJumped = !forgetsProducers;
  return true;
}

/** The records of a producer session are stored once, in order, and without a gap. */
export function orderOfProducers(facts: Facts): Invariant {
  const progress = new Map<PartitionFacts, Progress>();
  const progressOf = (partition: PartitionFacts): Progress => entryIn(progress, partition, nothingSeen);
  const follow = (partition: PartitionFacts, state: Progress, batch: MirroredBatch): void => {
    if (partition.hasRetention && batch.baseOffset > state.nextOffset) {
      state.nextOffset = batch.baseOffset;
      state.hasJumped = true;
      state.next.clear();
    }
    if (batch.baseOffset !== state.nextOffset) return;
    state.nextOffset += batch.count;
    state.leaderEpoch = batch.leaderEpoch;
    // Markers and staged offsets have none.
    if (batch.producerId < 0 || batch.baseSequence < 0) return;
    const session = `${batch.producerId}/${batch.producerEpoch}`;
    const known = state.next.get(session);
    // A leader accepts any sequence from a producer of which retention or a loss has left nothing.
    const isRetired = known === undefined ? state.hasJumped : isCopiedWithout(partition, known.endOffset);
    const isLost = (): boolean =>
      (known?.endOffset ?? 0) <= logStartOf(partition) && mayHaveSequenceGap(partition, batch);
    if (partition.sourceGaps !== null) facts.counters.promotedSequences++;
    const expected = known?.sequence ?? 0;
    if (batch.baseSequence !== expected && !isRetired && !facts.isVolatile(partition.topicId) && !isLost()) {
      const what = `sequence ${batch.baseSequence} where ${expected} must come, offset ${batch.baseOffset}`;
      facts.fail(5, `${partition.name}: producer ${batch.producerId} has ${what}`);
    }
    const endOffset = batch.baseOffset + batch.count;
    state.next.set(session, { sequence: batch.baseSequence + batch.count, endOffset });
  };
  /** Of what compaction has taken out, the batches as they were written. */
  const followGone = (partition: PartitionFacts, state: Progress, to: { end: number; leaderEpoch: number | null }) => {
    while (state.nextOffset < to.end) {
      const { nextOffset } = state;
      const leaderEpoch = to.leaderEpoch ?? partition.goneIn[nextOffset] ?? -1;
      // Epochs do not fall along a log: what was taken out there belonged to one that was lost since.
      const isLater = leaderEpoch >= state.leaderEpoch;
      if (to.leaderEpoch === null && isWrittenAgain(partition, { offset: nextOffset, leaderEpoch })) return;
      const batch = isLater ? partition.written.holding(leaderEpoch, nextOffset) : undefined;
      if (batch?.baseOffset !== nextOffset) return;
      follow(partition, state, batch);
    }
  };
  const followAll = (partition: PartitionFacts, state: Progress, batch: MirroredBatch): void => {
    if (!isAfterSource(partition, state, batch)) return;
    followGone(partition, state, { end: batch.baseOffset, leaderEpoch: null });
    const { leaderEpoch } = batch;
    // A place for several batches, of no producer; others without a record keep their producer's word.
    if (batch.producerId < 0) followGone(partition, state, { end: batch.baseOffset + batch.count, leaderEpoch });
    follow(partition, state, batch);
  };
  return {
    read(partition, _reading, batches) {
      const state = progressOf(partition);
      for (const batch of batches) {
        // A delayed response may have lost records. The batches that replace them are checked instead.
        const record = partition.ledger.find({ offset: batch.baseOffset, leaderEpoch: batch.leaderEpoch });
        if (record !== undefined && record.loss !== null) return;
        followAll(partition, state, batch);
      }
    },
    excused(partition, fromOffset) {
      const before = progress.get(partition);
      progress.set(partition, nothingSeen());
      const leader = partition.mirrors.get(partition.row?.leader ?? -1);
      if (before === undefined || leader === undefined) return;
      const state = progressOf(partition);
      for (const batch of [...(partition.remote?.newest?.batches ?? []), ...leader.batches]) {
        if (batch.baseOffset + batch.count > Math.min(fromOffset, before.nextOffset)) break;
        followAll(partition, state, batch);
      }
    },
  };
}
