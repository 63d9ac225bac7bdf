import { batchPositions } from "#protocol/records/record-batch.ts";
import { batchesHandedOn } from "../clients/committed-view.ts";
import type { CommittedReading, Reading } from "../clients/consumer.ts";
import type { GeneratedLog, SourceBatch } from "../mirror/generated-log.ts";
import { commit } from "./committed-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { Invariant, ReadBatch } from "./invariant.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";
import { GONE } from "./record-names.ts";
import type { GoneRecord, ReplicaMirror } from "./replica-mirror.ts";

export const PREFIX_OF_SOURCE = 37;
export const SOURCE_OUTCOMES = 38;
export const PRODUCERS_FORGOTTEN = 39;
export const PRODUCER_MEMORY = 40;

interface ClosingAbort {
  readonly producerId: number;
  /** The closed log had the source's batches below this offset. */
  readonly sourceEnd: number;
}

const isCommittedReading = (reading: Reading): reading is CommittedReading => "aborted" in reading;

/**
 * Compares one mirrored partition with its source. The other invariants apply to it too: they check that acknowledged
 * records stay, and that compaction and retention remove only what they may.
 */
export class MirroredLog implements Invariant {
  readonly partition: PartitionFacts;
  readonly #facts: Facts;
  readonly #source: GeneratedLog;
  /** The abort markers with which any leader has closed the log. */
  readonly #closingAborts: ClosingAbort[] = [];

  constructor(facts: Facts, partition: PartitionFacts, source: GeneratedLog) {
    this.#facts = facts;
    this.partition = partition;
    this.#source = source;
    partition.sourceGaps = source.gaps;
  }

  /** A request is about to be sent. Returns what to call once the leader has acknowledged it. */
  sending(batches: readonly SourceBatch[], range: { from: number; to: number }): () => void {
    const { partition } = this;
    const { logStart, gaps } = this.#source;
    partition.deletedTo = Math.max(partition.deletedTo, Math.min(logStart, range.to));
    // The source's retention may have overtaken the mirror.
    const first = batches[0]?.baseOffset ?? range.to;
    for (let offset = range.from; offset < Math.min(first, logStart); offset++) gaps.add(offset);
    const namesOf = this.#facts.namesOf(partition.topicId, partition.partition);
    const records = batches
      .flatMap(({ baseOffset, bytes }) => namesOf(bytes, 0).map((id, place) => ({ offset: baseOffset + place, id })))
      .filter(({ id }) => id !== GONE);
    for (const { offset, id } of records) partition.sourceIds[offset] = id;
    return () => {
      for (const record of records) commit(this.#facts, partition, { ...record, isAcked: true });
      this.#facts.counters.mirroredRecords += records.length;
    };
  }

  mirrorGrew(partition: PartitionFacts, replica: ReplicaMirror, fromOffset: number): void {
    if (partition !== this.partition) return;
    for (let at = replica.batchIndexOf(fromOffset); at < replica.batches.length; at++) {
      const batch = replica.batches[at] as MirroredBatch;
      for (let offset = batch.baseOffset; offset < batch.baseOffset + batch.count; offset++) {
        if (replica.idAt(offset) === GONE && this.#source.gaps.has(offset))
          partition.goneIn[offset] = batch.leaderEpoch;
      }
      this.#checkBatch(replica, at);
    }
  }

  /** A log consists of the source's batches, then the markers that close it, and then local batches. */
  #checkBatch(replica: ReplicaMirror, at: number): void {
    const batch = replica.batches[at] as MirroredBatch;
    const origin = this.#originOf(replica, batch);
    if (origin === null) return;
    const fail = (invariant: number, what: string): void =>
      this.#facts.fail(
        invariant,
        `${this.partition.name}: broker ${replica.broker} has ${what} at ${batch.baseOffset}`,
      );
    const before = replica.batches.findLast((one, place) => place < at && this.#originOf(replica, one) !== null);
    if (origin === "source") {
      if (before && this.#originOf(replica, before) === "local")
        fail(PREFIX_OF_SOURCE, "a source's batch after a local one");
      return;
    }
    const state = this.#facts.topics.get(this.partition.topicId)?.mirror?.state;
    if (state !== undefined && !(state === "closing" && batch.isControl)) {
      return fail(PREFIX_OF_SOURCE, `a local ${batch.isControl ? "marker" : "record"} in the state ${state}`);
    }
    if (batch.isCommit === true) fail(SOURCE_OUTCOMES, "a commit marker that is not the source's");
    if (batch.forgetsProducers) return;
    if (batch.isControl) {
      const last = replica.batches.findLast((one, place) => place < at && this.#originOf(replica, one) === "source");
      const sourceEnd = last === undefined ? replica.start : last.baseOffset + last.count;
      this.#closingAborts.push({ producerId: batch.producerId, sourceEnd });
      return;
    }
    const isClosed = before === undefined || before.forgetsProducers || this.#isLocalData(replica, before);
    if (!isClosed && !this.partition.wasDeleted({ ...before, offset: before.baseOffset })) {
      fail(PRODUCERS_FORGOTTEN, "no marker that forgets the source's producers before its first local record");
    }
  }

  #isLocalData(replica: ReplicaMirror, batch: MirroredBatch): boolean {
    return !batch.isControl && this.#originOf(replica, batch) === "local";
  }

  /** Null for a batch without records. */
  #originOf(replica: ReplicaMirror, batch: MirroredBatch): "source" | "local" | null {
    const ids = replica.idsOf(batch);
    if (ids.every((id) => id === GONE)) return null;
    const { sourceIds } = this.partition;
    return ids.every((id, place) => id === GONE || id === sourceIds[batch.baseOffset + place]) ? "source" : "local";
  }

  mirrorCleaned(partition: PartitionFacts, { broker }: ReplicaMirror, records: readonly GoneRecord[]): void {
    const marker = records.find(
      ({ batch, offset }) => batch.forgetsProducers && !partition.wasDeleted({ ...batch, offset }),
    );
    if (partition !== this.partition || marker === undefined) return;
    const what = `has compacted the marker at ${marker.offset}, so a new replica would learn the source's producers`;
    this.#facts.fail(PRODUCERS_FORGOTTEN, `${partition.name}: broker ${broker} ${what}`);
  }

  /** A transaction has the source's outcome, unless the promotion has aborted it before the source's marker. */
  read(partition: PartitionFacts, reading: Reading, batches: readonly ReadBatch[]): void {
    if (partition !== this.partition || !isCommittedReading(reading)) return;
    const visible = batchesHandedOn(reading.bytes, reading.aborted);
    for (const [place, at] of [...batchPositions(reading.bytes)].entries()) {
      const { baseOffset, producerId, isTransactional } = batches[place] as ReadBatch;
      const transaction = isTransactional ? this.#source.transactions.get(baseOffset) : undefined;
      if (transaction === undefined || batches[place]?.isControl === true) continue;
      this.#facts.counters.mirroredOutcomes++;
      const { marker } = transaction;
      const isEnd = (abort: ClosingAbort): boolean =>
        abort.producerId === producerId && abort.sourceEnd <= (marker?.offset ?? Infinity);
      const mayBeHidden = marker?.isCommit === false || this.#closingAborts.some(isEnd);
      if (visible.has(at) ? marker?.isCommit === true : mayBeHidden) continue;
      const outcome = marker === null ? "open" : marker.isCommit ? "committed" : "aborted";
      const what = `${visible.has(at) ? "gets" : "skips"} offset ${baseOffset}, which is ${outcome} in the source`;
      this.#facts.fail(SOURCE_OUTCOMES, `${partition.name}: ${reading.reader} ${what}`);
    }
  }
}
