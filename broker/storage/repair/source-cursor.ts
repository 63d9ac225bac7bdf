import { TidemarkError } from "#base/errors.ts";
import { higherOffset, type LeaderEpoch, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import {
  baseOffsetOf,
  emptyBatch,
  hasValidCrc,
  isControl,
  isPlaceholder,
  isSkipped,
  isSourceGap,
  isTransactional,
  lastOffsetDeltaOf,
  lastOffsetOf,
  leaderEpochOf,
  MAGIC_V2,
  magicOf,
  producerIdOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import { type Copy, isReduced, type Outcome } from "./batch-merge.ts";
import type { Source, SuppliedBatches } from "./supply.ts";

/** The log that is being repaired. */
export interface Receiver {
  readonly firstOffset: Offset;
  readonly logEnd: Offset;
  readonly highWatermark: Offset;
  epochAt(offset: Offset): LeaderEpoch;
  /** Whether the log has every committed record, given the high watermark that a source has just reported. */
  hasCaughtUp(sourceHighWatermark: Offset): boolean;
}

export const waitFor = (what: string): TidemarkError => new TidemarkError("REFUSED", `repair waits for ${what}`);

/** What one replica has from an offset up to `end`. */
export type Found = { readonly end: Offset } & (
  | ({ readonly kind: "copy" } & Copy)
  /**
   * `skipped`: an administrator skipped the records. `ahead`: the replica removed records because of later records
   * that the receiver does not have yet.
   */
  | { readonly kind: "missing" | "skipped" | "ahead" }
);

/** Reads one replica batch by batch during a repair attempt, and verifies everything that the replica sends. */
export class SourceCursor {
  /** The replica did not respond. It is not asked again. */
  isDown = false;
  /** The replica lacked a batch. */
  hasHoles = false;
  /** The highest `supersededEnd` that a returned copy relies on. */
  supersededEnd = 0 as Offset;
  readonly #source: Source;
  readonly #receiver: Receiver;
  readonly #withTransactions: boolean;
  #response: SuppliedBatches | null = null;
  #uncommitted = new Map<number, (readonly [number, number, number])[]>();
  #index = 0;
  #missing: OffsetRange | null = null;

  constructor(source: Source, receiver: Receiver, { withTransactions }: { withTransactions: boolean }) {
    this.#source = source;
    this.#receiver = receiver;
    this.#withTransactions = withTransactions;
  }

  /** The batch at `from`. It ends at or below `to`; a placeholder is shortened to the range. */
  async at(range: OffsetRange): Promise<Found> {
    const found = await this.#find(range);
    this.hasHoles ||= found.kind !== "copy";
    return found;
  }

  async #find(range: OffsetRange): Promise<Found> {
    const { from, to } = range;
    const isMissing = this.#missing !== null && this.#missing.from <= from && from < this.#missing.to;
    if (!this.isDown && !isMissing && this.#buffered(from) === undefined) await this.#fetch(range);
    const batch = this.#buffered(from);
    if (batch !== undefined) return this.#judge(batch, range);
    return { kind: "missing", end: this.isDown ? to : lowerOffset(this.#missing!.to, to) };
  }

  #buffered(offset: Offset): Uint8Array | undefined {
    const batches = this.#response?.batches ?? [];
    if (batches.length === 0 || offset < baseOffsetOf(batches[0]!, 0)) return undefined;
    if (this.#index >= batches.length || offset < baseOffsetOf(batches[this.#index]!, 0)) this.#index = 0;
    while (this.#index < batches.length && lastOffsetOf(batches[this.#index]!, 0) < offset) this.#index++;
    return batches[this.#index];
  }

  async #fetch({ from, to }: OffsetRange): Promise<void> {
    this.#response = null;
    const response = await this.#source({ from, to, withTransactions: this.#withTransactions });
    if (response?.kind === "missing" && response.to > from) {
      this.#missing = { from, to: response.to };
    } else if (response?.kind === "batches" && areValid(response.batches, from)) {
      this.#response = response;
      this.#uncommitted = Map.groupBy(response.uncommitted ?? [], ([producerId]) => producerId);
    } else {
      this.isDown = true;
    }
  }

  #judge(stored: Uint8Array, { from, to }: OffsetRange): Found {
    const response = this.#response!;
    const end = lowerOffset(plusRecords(lastOffsetOf(stored, 0), 1), to);
    const place = { baseOffset: from, lastOffset: plusRecords(end, -1), leaderEpoch: leaderEpochOf(stored, 0) };
    const batch = isPlaceholder(stored, 0) ? emptyBatch({ ...place, isSourceGap: isSourceGap(stored, 0) }) : stored;
    // The receiver's first segment may start at a log start offset that is inside a batch.
    const isAligned = baseOffsetOf(batch, 0) === from || from === this.#receiver.firstOffset;
    if (!isAligned || lastOffsetOf(batch, 0) >= to || !this.#isSameRecord(batch)) return { kind: "missing", end };
    if (isSkipped(stored, 0)) return { kind: "skipped", end };
    if (isReduced(batch)) {
      // `supersededEnd` does not cover the removals that the source has copied from its leader.
      if (!this.#receiver.hasCaughtUp(response.highWatermark))
        throw waitFor("this replica to catch up with the leader");
      if (!this.#hasSuperseding(response)) return { kind: "ahead", end };
      this.supersededEnd = higherOffset(this.supersededEnd, response.supersededEnd);
    }
    return { kind: "copy", end, batch, outcome: this.#outcomeOf(batch) };
  }

  /** A leader epoch and an offset identify one record. Without a known epoch, only committed records are the same. */
  #isSameRecord(batch: Uint8Array): boolean {
    const receiver = this.#receiver;
    const last = lastOffsetOf(batch, 0);
    const epochs = [higherOffset(baseOffsetOf(batch, 0), receiver.firstOffset), last].map((at) => receiver.epochAt(at));
    if (epochs.some((epoch) => epoch >= 0 && epoch !== leaderEpochOf(batch, 0))) return false;
    return epochs[1]! >= 0 || last < Math.min(receiver.highWatermark, this.#response!.highWatermark);
  }

  #hasSuperseding({ supersededEnd, supersededEpoch }: SuppliedBatches): boolean {
    if (supersededEnd <= this.#receiver.firstOffset) return true;
    if (supersededEnd > this.#receiver.logEnd) return false;
    const epoch = this.#receiver.epochAt(plusRecords(supersededEnd, -1));
    return epoch < 0 || supersededEpoch < 0 || epoch === supersededEpoch;
  }

  #outcomeOf(batch: Uint8Array): Outcome {
    if (recordsCountOf(batch, 0) === 0) return "unknown";
    if (!isTransactional(batch, 0) || isControl(batch, 0)) return "committed";
    if (this.#response!.uncommitted === null) return "unknown";
    const offset = baseOffsetOf(batch, 0);
    const transaction = this.#uncommitted
      .get(producerIdOf(batch, 0))
      ?.find(([, first, last]) => first <= offset && (last < 0 || offset < last));
    if (transaction === undefined) return "committed";
    return transaction[2] < 0 ? "open" : "aborted";
  }
}

/** Every batch has a valid CRC and continues its predecessor, and the first batch contains `from`. */
function areValid(batches: readonly Uint8Array[], from: Offset): boolean {
  const [first] = batches;
  if (first === undefined || baseOffsetOf(first, 0) > from || lastOffsetOf(first, 0) < from) return false;
  let next: number = baseOffsetOf(first, 0);
  for (const batch of batches) {
    if (magicOf(batch, 0) !== MAGIC_V2 || baseOffsetOf(batch, 0) !== next || lastOffsetDeltaOf(batch, 0) < 0)
      return false;
    if (!hasValidCrc(batch, 0)) return false;
    next = lastOffsetOf(batch, 0) + 1;
  }
  return true;
}
