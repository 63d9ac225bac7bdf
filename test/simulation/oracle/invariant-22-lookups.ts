import type { LookupObserver, LookupTarget } from "../clients/offset-lookups.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { checkLogStart } from "./invariant-19-local-log-start.ts";
import type { RemoteBatch } from "./remote-records.ts";

/** ListOffsets and OffsetForLeaderEpoch give the same answers for records in the store as for local records. */
export class LookupOracle implements LookupObserver {
  readonly #facts: Facts;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /** The batches that the broker has only in the store. */
  remoteBatches({ topicId, partition: index, broker }: LookupTarget): readonly RemoteBatch[] {
    const partition = this.#facts.partition(topicId, index);
    const start = partition.mirrors.get(broker)?.start ?? 0;
    const batches = partition.remote?.newest?.batches ?? [];
    return batches.filter(({ baseOffset, count }) => baseOffset >= partition.goneTo && baseOffset + count <= start);
  }

  foundByTime(target: LookupTarget, asked: RemoteBatch, found: { offset: number; leaderEpoch: number }): void {
    const partition = this.#counted(target);
    const batches = partition.remote?.newest?.batches ?? [];
    // A deposed leader may have compacted its own generation further than the current one.
    const own = partition.row?.leader === target.broker ? undefined : partition.remote?.superseded.get(target.broker);
    const isLater = ({ maxTimestampMs }: RemoteBatch): boolean => maxTimestampMs >= asked.maxTimestampMs;
    const isCompactedThere = ({ baseOffset }: RemoteBatch): boolean => {
      const there = own?.batches.find((one) => one.baseOffset <= baseOffset && baseOffset < one.baseOffset + one.count);
      return there !== undefined && !isLater(there);
    };
    const first = batches.find((one) => one.baseOffset >= partition.goneTo && isLater(one) && !isCompactedThere(one));
    if (first === undefined || asked.baseOffset < partition.goneTo) return;
    const batch = batches.find(
      ({ baseOffset, count }) => found.offset >= baseOffset && found.offset < baseOffset + count,
    );
    const isCompactedSince = partition.goneIn[found.offset] !== undefined;
    const isRight =
      found.offset >= 0 &&
      found.offset < first.baseOffset + first.count &&
      (batch === undefined
        ? found.offset < partition.goneTo
        : (isLater(batch) || isCompactedSince) && batch.leaderEpoch === found.leaderEpoch);
    if (isRight) return;
    const expected = `offset ${first.baseOffset} of epoch ${first.leaderEpoch}`;
    this.#fail(target, `finds offset ${found.offset} of epoch ${found.leaderEpoch} for the time of ${expected}`);
  }

  /** `asked.next` is the first batch after the epoch of `asked.last`. */
  foundEpochEnd(
    target: LookupTarget,
    { last, next }: { last: RemoteBatch; next: RemoteBatch },
    found: { endOffset: number; leaderEpoch: number },
  ): void {
    if (last.baseOffset < this.#counted(target).goneTo) return;
    if (found.endOffset === next.baseOffset && found.leaderEpoch === last.leaderEpoch) return;
    const expected = `epoch ${last.leaderEpoch} ends at ${next.baseOffset}`;
    this.#fail(target, `answers that epoch ${found.leaderEpoch} ends at ${found.endOffset}, but ${expected}`);
  }

  foundEarliest(target: LookupTarget, logStart: number): void {
    checkLogStart(this.#facts, this.#counted(target), { who: `broker ${target.broker}`, logStart });
  }

  foundLastTiered(target: LookupTarget, offset: number): void {
    const end = this.#counted(target).remote?.confirmedEnd ?? 0;
    if (offset >= end) this.#fail(target, `answers the last tiered offset ${offset}, but manifests end at ${end}`);
  }

  #counted({ topicId, partition }: LookupTarget): PartitionFacts {
    this.#facts.counters.remoteLookups++;
    return this.#facts.partition(topicId, partition);
  }

  #fail({ topicId, partition, broker }: LookupTarget, what: string): void {
    this.#facts.fail(22, `${this.#facts.partition(topicId, partition).name}: broker ${broker} ${what}`);
  }
}
