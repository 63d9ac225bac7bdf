import { createHash } from "node:crypto";
import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { crc32c } from "#base/crc32c.ts";
import { TidemarkError } from "#base/errors.ts";
import { type LeaderEpoch, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import { decodeSnapshot, encodeSnapshot } from "../../storage/producers/producer-snapshot.ts";
import { type AbortedTransaction, ProducerStates } from "../../storage/producers/producer-state.ts";
import type { EpochStart } from "../../storage/remote/remote-state.ts";
import {
  baseOffsetOf,
  batchEnd,
  hasValidCrc,
  isTransactional,
  lastOffsetOf,
  leaderEpochOf,
  MAGIC_V2,
  magicOf,
  newestTimestampOf,
} from "#protocol/records/record-batch.ts";
import { type Blocks, encodeFooter } from "./footer-codec.ts";
import type { RemoteSegment } from "./manifest.ts";
import { pacedHash } from "./paced-hash.ts";

/** A block ends at the first batch boundary from this size on. A read downloads and verifies whole blocks. */
const BLOCK_BYTES = 256 * 1024;

export interface SegmentBuilderOptions {
  /** The base offset of the first batch. */
  readonly baseOffset: Offset;
  /** The producer state at `baseOffset`, from the previous remote segment's footer; null if there is none. */
  readonly producerSnapshot: Uint8Array | null;
  /** The leader epoch that the log has for an offset, or −1. The CRC of a batch does not cover its leader epoch. */
  readonly epochAt?: ((offset: Offset) => LeaderEpoch) | undefined;
  readonly blockBytes?: number | undefined;
}

export interface FinishOptions {
  /** Every aborted transaction that overlaps the batches, including those whose marker follows them. */
  readonly aborted: readonly AbortedTransaction[];
  /**
   * Whether the leader still has state for the producer. Others have expired, and are omitted from the snapshot unless
   * their transaction is open. Omitted: all producers are kept.
   */
  readonly isProducerKnown?: ((producerId: number) => boolean) | undefined;
  /** The producer state at the end, for rewritten batches, from which it cannot be derived. */
  readonly producerSnapshot?: Uint8Array | undefined;
}

/** The object consists of the batches, followed by `footer`. */
export interface BuiltSegment extends Pick<RemoteSegment, "baseOffset" | "endOffset" | "sizeBytes" | "maxTimestampMs"> {
  /** The first entry starts at `baseOffset`. */
  readonly epochs: readonly EpochStart[];
  readonly footer: Uint8Array;
  /** Of the whole object. */
  readonly md5: Uint8Array;
  /** The producer state at `endOffset`. */
  readonly producerSnapshot: Uint8Array;
}

/** Verifies the batches of one remote segment and derives its footer. It keeps no reference to the batches. */
export class SegmentBuilder {
  readonly #options: SegmentBuilderOptions;
  readonly #producers: ProducerStates;
  readonly #md5 = createHash("md5");
  readonly #epochs: EpochStart[] = [];
  readonly #blocks: Record<keyof Blocks, number[]> = {
    endOffsets: [],
    endPositions: [],
    maxTimestamps: [],
    checksums: [],
  };
  #endOffset: Offset;
  #sizeBytes = 0;
  #hasTransactions = false;
  #block = { position: 0, maxTimestampMs: -1, checksum: 0 };

  constructor(options: SegmentBuilderOptions) {
    const { producerSnapshot } = options;
    const producers = producerSnapshot === null ? new ProducerStates() : decodeSnapshot(producerSnapshot, 0);
    assert(producers !== null, "the producer snapshot was verified");
    this.#options = options;
    this.#producers = producers;
    this.#endOffset = options.baseOffset;
  }

  /** The offset after the last batch that was added. */
  get endOffset(): Offset {
    return this.#endOffset;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** False: no batch is transactional, so `finish` needs no aborted transactions. */
  get hasTransactions(): boolean {
    return this.#hasTransactions;
  }

  /** Adds whole batches. Throws LOG_CORRUPT if the batch at `endOffset` is invalid; the builder is then unusable. */
  add(chunk: Uint8Array): void {
    this.#addBatches(chunk);
    this.#md5.update(chunk);
  }

  /** Like `add`, but lets the event loop serve clients. The caller awaits each promise before any other call. */
  *addPaced(chunks: readonly Uint8Array[], clock: Clock): Generator<Promise<void>> {
    for (const chunk of chunks) this.#addBatches(chunk);
    yield* pacedHash(this.#md5, chunks, clock);
  }

  #addBatches(chunk: Uint8Array): void {
    const blockBytes = this.#options.blockBytes ?? BLOCK_BYTES;
    let summedEnd = 0;
    for (let at = 0; at < chunk.length;) {
      const end = batchEnd(chunk, at, chunk.length);
      const defect = end < 0 ? "is incomplete" : this.#defectOf(chunk, at);
      if (defect !== null) throw new TidemarkError("LOG_CORRUPT", `the batch at offset ${this.#endOffset} ${defect}`);
      this.#addBatch(chunk, at);
      this.#sizeBytes += end - at;
      at = end;
      const isFull = this.#sizeBytes - this.#block.position >= blockBytes;
      if (!isFull && at < chunk.length) continue;
      this.#block.checksum = crc32c(chunk.subarray(summedEnd, at), this.#block.checksum);
      summedEnd = at;
      if (isFull) this.#closeBlock();
    }
  }

  #defectOf(chunk: Uint8Array, at: number): string | null {
    if (magicOf(chunk, at) !== MAGIC_V2 || !hasValidCrc(chunk, at)) return "has a wrong CRC";
    const baseOffset = baseOffsetOf(chunk, at);
    if (baseOffset !== this.#endOffset) return `has base offset ${baseOffset}`;
    if (lastOffsetOf(chunk, at) < baseOffset) return "has a negative last offset delta";
    const epoch = leaderEpochOf(chunk, at);
    const expected = this.#options.epochAt?.(baseOffset) ?? NO_EPOCH;
    const isExpected = expected === NO_EPOCH || epoch === expected;
    return isExpected && epoch >= (this.#epochs.at(-1)?.epoch ?? NO_EPOCH) ? null : `has leader epoch ${epoch}`;
  }

  #addBatch(chunk: Uint8Array, at: number): void {
    const epoch = leaderEpochOf(chunk, at);
    if (epoch !== this.#epochs.at(-1)?.epoch) this.#epochs.push({ epoch, startOffset: this.#endOffset });
    const lastOffset = lastOffsetOf(chunk, at);
    this.#producers.update(chunk, at, { lastOffset, nowMs: 0 });
    this.#hasTransactions ||= isTransactional(chunk, at);
    this.#block.maxTimestampMs = Math.max(this.#block.maxTimestampMs, newestTimestampOf(chunk, at));
    this.#endOffset = plusRecords(lastOffset, 1);
  }

  #closeBlock(): void {
    const blocks = this.#blocks;
    blocks.endOffsets.push(this.#endOffset);
    blocks.endPositions.push(this.#sizeBytes);
    blocks.maxTimestamps.push(this.#block.maxTimestampMs);
    blocks.checksums.push(this.#block.checksum);
    this.#block = { position: this.#sizeBytes, maxTimestampMs: -1, checksum: 0 };
  }

  /** Called once, after at least one batch. */
  finish({ aborted, isProducerKnown, producerSnapshot: known }: FinishOptions): BuiltSegment {
    assert(this.#sizeBytes > 0, "a remote segment has at least one batch");
    if (this.#block.position < this.#sizeBytes) this.#closeBlock();
    const { baseOffset } = this.#options;
    const endOffset = this.#endOffset;
    const producers = isProducerKnown === undefined ? this.#producers : unexpired(this.#producers, isProducerKnown);
    const producerSnapshot = known ?? encodeSnapshot(producers);
    const fields = aborted
      .filter(({ firstOffset, lastOffset }) => firstOffset < endOffset && lastOffset >= baseOffset)
      .sort((one, other) => one.firstOffset - other.firstOffset)
      .flatMap(({ producerId, firstOffset, lastOffset, stableEnd }) => [
        producerId,
        firstOffset,
        lastOffset,
        stableEnd,
      ]);
    const footer = encodeFooter({ index: { baseOffset, ...this.#blocks, aborted: fields }, producerSnapshot });
    return {
      ...{ baseOffset, endOffset, sizeBytes: this.#sizeBytes, epochs: this.#epochs, footer, producerSnapshot },
      maxTimestampMs: this.#blocks.maxTimestamps.reduce((max, timestampMs) => Math.max(max, timestampMs), -1),
      md5: this.#md5.update(footer).digest(),
    };
  }
}

function unexpired(producers: ProducerStates, isKnown: (producerId: number) => boolean): ProducerStates {
  const kept = producers.stored().filter(({ batches, openSince }) => openSince >= 0 || isKnown(batches[0]!.producerId));
  const states = ProducerStates.restored(kept, 0);
  assert(states !== null, "stored producers can be restored");
  return states;
}
