import { higherOffset, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import { baseOffsetOf, emptyBatch, isPlaceholder, isSourceGap, leaderEpochOf } from "#protocol/records/record-batch.ts";
import type { RecordCursor } from "#protocol/records/record-filter.ts";
import {
  type Copy,
  fullestOf,
  hasTransactionalRecords,
  isReduced,
  keyOf,
  outcomeOf,
  resolved,
  visitRecords,
  withoutDeadValues,
} from "./batch-merge.ts";
import { type Found, type SourceCursor, waitFor } from "./source-cursor.ts";
import { OFFSET_DELTA_MAX } from "../offset-delta.ts";

/** Memory for the keys of tombstones that this replica has removed and another replica still has. */
const TOMBSTONE_BYTES_MAX = 32 * 1024 * 1024;
const TOMBSTONE_OVERHEAD_BYTES = 64;

/** Contiguous batches for a gap, from `from` to `to`. */
export interface FetchedRun extends OffsetRange {
  readonly kind: "batches";
  readonly batches: readonly Uint8Array[];
  /** No replica had all records of one of the batches, so a tombstone or marker may be gone. */
  readonly isReduced: boolean;
}

/** Offsets that no replica supplied. `isSkipped`: a replica has skipped them on an administrator's command. */
export interface Hole extends OffsetRange {
  readonly kind: "hole";
  readonly isSkipped: boolean;
}

export const copiesIn = (found: readonly Found[]): (Found & Copy)[] => found.filter((one) => one.kind === "copy");

/** What every cursor has at the start of the range. */
export async function askAll(cursors: readonly SourceCursor[], range: OffsetRange): Promise<Found[]> {
  const found: Found[] = [];
  for (const cursor of cursors) found.push(await cursor.at(range));
  return found;
}

/** The offset of the next batch that any of the replicas may have. */
function nextOffset(found: readonly Found[], range: OffsetRange): Offset {
  const batch = copiesIn(found).find((copy) => !isPlaceholder(copy.batch, 0));
  return batch?.end ?? found.reduce((end, one) => lowerOffset(end, one.end), range.to);
}

/** Assembles the batches for one gap from the other replicas (docs/adr/0042). */
export class GapFill {
  readonly #peers: readonly SourceCursor[];
  readonly #stranded: readonly SourceCursor[];
  readonly #isCompacted: boolean;
  /** Below this offset, local compaction may have removed aborted records together with their `.txnindex` entry. */
  readonly #supersededEnd: Offset;
  /** The end of the last batch after the gap from which local compaction has removed records; 0 if there is none. */
  #removedEnd = 0 as Offset;
  /** By key, the offset of the last tombstone after the gap that the local log no longer has. */
  readonly #tombstones = new Map<string, number>();

  /** @param stranded  the replicas' pending copies, for the offsets that no log has */
  constructor(
    peers: readonly SourceCursor[],
    local: { isCompacted: boolean; supersededEnd: Offset },
    stranded: readonly SourceCursor[] = [],
  ) {
    this.#peers = peers;
    this.#stranded = stranded;
    this.#isCompacted = local.isCompacted;
    this.#supersededEnd = local.supersededEnd;
  }

  /** The local log has removed records after the gap, so the fetched records may have been removed from it too. */
  get hasLocalRemovals(): boolean {
    return this.#removedEnd > 0;
  }

  /** Finds the tombstones in `after`, the rest of the log, that local compaction has removed. */
  async compareWithLocal(local: SourceCursor, after: OffsetRange): Promise<void> {
    let sizeBytes = 0;
    for (let from = after.from; from < after.to;) {
      const own = await local.at({ from, to: after.to });
      if (own.kind === "copy" && isReduced(own.batch)) {
        this.#removedEnd = own.end;
        const kept = new Set<number>();
        visitRecords(own.batch, ({ offset }) => void kept.add(offset));
        await this.#visitTombstones({ from, to: own.end, readTo: after.to }, (record) => {
          if (kept.has(record.offset)) return;
          const key = keyOf(record);
          if (!this.#tombstones.has(key)) sizeBytes += key.length + TOMBSTONE_OVERHEAD_BYTES;
          this.#tombstones.set(key, record.offset);
        });
        if (sizeBytes > TOMBSTONE_BYTES_MAX) throw waitFor("the other replicas to compact as far as this replica");
      }
      from = own.end;
    }
  }

  /** Requests reach up to `readTo`, so that one response also serves the calls for the following batches. */
  async #visitTombstones(
    range: OffsetRange & { readonly readTo: Offset },
    visit: (record: RecordCursor) => void,
  ): Promise<void> {
    for (let { from } = range; from < range.to;) {
      const found = await askAll(this.#peers, { from, to: range.readTo });
      const copies = copiesIn(found);
      for (const { batch } of outcomeOf(copies.filter(knowsOutcome)) === "committed" ? copies : []) {
        visitRecords(batch, (record) => {
          if (!record.hasValue && record.keyStart >= 0) visit(record);
        });
      }
      from = nextOffset(found, range);
    }
  }

  /** The batches at the start of the range, at least one and otherwise at most `maxBytes`; or the hole there. */
  async next(range: OffsetRange, { maxBytes }: { maxBytes: number }): Promise<FetchedRun | Hole> {
    const batches: Uint8Array[] = [];
    let [from, sizeBytes, hasReduced] = [range.from, 0, false];
    while (from < range.to) {
      const found = await this.#ask({ from, to: range.to });
      const end = nextOffset(found, range);
      const batch = this.#merge(copiesIn(found), end);
      if (batch === null && batches.length === 0) return holeOf(found, { from, to: end });
      if (batch === null) break;
      const isFull = sizeBytes + batch.length > maxBytes || end - range.from > OFFSET_DELTA_MAX;
      if (isFull && batches.length > 0) break;
      batches.push(batch);
      sizeBytes += batch.length;
      hasReduced ||= copiesIn(found).every((copy) => isReduced(copy.batch));
      from = end;
    }
    return { kind: "batches", from: range.from, to: from, batches, isReduced: hasReduced };
  }

  /** Without compaction, the first complete copy is the batch. */
  async #ask(range: OffsetRange): Promise<Found[]> {
    const found: Found[] = [];
    for (const peer of this.#peers) {
      const one = await peer.at(range);
      if (!this.#isCompacted && one.kind === "copy" && !isReduced(one.batch)) return [one];
      found.push(one);
    }
    // A pending copy is never compacted, so it may have a value whose tombstone is gone.
    const mayBeCompacted = range.from < higherOffset(this.#removedEnd, this.#supersededEnd);
    if (mayBeCompacted || found.some(({ kind }) => kind !== "missing")) return found;
    return [...found, ...(await this.#askStranded(range))];
  }

  async #askStranded(range: OffsetRange): Promise<Found[]> {
    const found = await askAll(this.#stranded, range);
    const copies = copiesIn(found);
    // A compacted batch depends on later records that may be lost. Of two different batches, one is misplaced.
    const isUsable = copies.every(({ batch }) => !isReduced(batch) && Buffer.compare(batch, copies[0]!.batch) === 0);
    return found.map((one) => (isUsable && one.kind === "copy" ? one : { kind: "missing", end: one.end }));
  }

  /** Null if no replica has a usable copy of the batch that ends at `end`. */
  #merge(copies: readonly Copy[], end: Offset): Uint8Array | null {
    if (copies.length === 0) return null;
    const withHeader = copies.filter(({ batch }) => !isPlaceholder(batch, 0));
    if (withHeader.length === 0) return placeholderUpTo(copies[0]!.batch, end);
    const isDeleted = (record: RecordCursor): boolean =>
      record.keyStart >= 0 && (this.#tombstones.get(keyOf(record)) ?? -1) > record.offset;
    const rules = { copies, isDeleted: this.#tombstones.size > 0 ? isDeleted : undefined };
    const batch = withoutDeadValues(fullestOf(withHeader), rules);
    const offset = baseOffsetOf(batch, 0);
    const localEnd = higherOffset(this.#removedEnd, this.#supersededEnd);
    const compactedEnd = this.#peers.reduce((most, peer) => higherOffset(most, peer.supersededEnd), localEnd);
    if (!hasTransactionalRecords(batch) || offset >= compactedEnd) return batch;
    // Its marker or its `.txnindex` entry may be gone.
    const independent = resolved(batch, outcomeOf(copies));
    return independent === batch && offset < localEnd ? null : independent;
  }
}

const knowsOutcome = ({ outcome }: Copy): boolean => outcome !== "unknown";

const placeholderUpTo = (placeholder: Uint8Array, end: Offset): Uint8Array =>
  emptyBatch({
    baseOffset: baseOffsetOf(placeholder, 0),
    lastOffset: plusRecords(end, -1),
    leaderEpoch: leaderEpochOf(placeholder, 0),
    isSourceGap: isSourceGap(placeholder, 0),
  });

function holeOf(found: readonly Found[], range: OffsetRange): Hole {
  if (found.some(({ kind }) => kind === "ahead")) throw waitFor("this replica to catch up with the leader");
  return { kind: "hole", ...range, isSkipped: found.some(({ kind }) => kind === "skipped") };
}
