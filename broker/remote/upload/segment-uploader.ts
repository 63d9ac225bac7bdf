import { nextTurn } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { lowerOffset, type Offset } from "#base/ids.ts";
import { releaseBlock } from "#base/memory-pool.ts";
import type { ObjectBody } from "#ports/object-store.ts";
import { offsetAfter } from "../../replication/batch-walk.ts";
import type { Replica } from "../../replication/replica.ts";
import type { EpochStart } from "../../storage/remote/remote-state.ts";
import { READ_BLOCK_BYTES } from "../../storage/shared-storage.ts";
import { baseOffsetOf } from "#protocol/records/record-batch.ts";
import { DOWNLOAD_ATTEMPTS, unlessBad } from "../format/bad-object.ts";
import type { Footer } from "../format/footer-codec.ts";
import type { RemoteSegment } from "../format/manifest.ts";
import { type BuiltSegment, SegmentBuilder } from "../format/segment-builder.ts";
import { readFooter } from "../read/read-footer.ts";
import type { RemoteHost } from "../remote-host.ts";
import type { RemoteLayer } from "../remote-layer.ts";
import type { BatchSource, ReadLimits } from "./batch-source.ts";
import { isSameSegment } from "./draft-state.ts";

/** A larger producer state is kept in memory only for a busy partition. The others read it from the footer again. */
const IDLE_SNAPSHOT_BYTES_MAX = 1024;

export interface UploadedSegment {
  readonly segment: RemoteSegment;
  readonly epochs: readonly EpochStart[];
}

/** A leader term of tiered storage, or of backup. */
export interface SegmentTerm {
  readonly context: Pick<RemoteHost & RemoteLayer, "clock" | "config" | "store" | "keys" | "throttle">;
  readonly replica: Replica;
  /** Throws once the term has ended. */
  check(): void;
  newSegmentName(): Pick<RemoteSegment, "generation" | "name">;
}

interface SegmentRange {
  /** The remote segment that the new one continues. Without one, the first batch may start below `from`. */
  readonly previous: RemoteSegment | undefined;
  readonly from: Offset;
  /** At most the last stable offset. */
  readonly to: Offset;
}

interface UploaderHooks {
  onBadSegment(segment: RemoteSegment): void;
  /** The put of this object failed, but it may exist. */
  onAbandoned(name: Pick<RemoteSegment, "generation" | "name">): void;
}

/**
 * Uploads remote segments in two passes over the log, so that memory does not grow with their size. The first pass
 * verifies the batches and computes the footer and the MD5 digest; the store checks the second against that digest.
 */
export class SegmentUploader {
  readonly #term: SegmentTerm;
  readonly #hooks: UploaderHooks;
  #last: { readonly segment: RemoteSegment; readonly producerSnapshot: Uint8Array } | null = null;

  constructor(term: SegmentTerm, hooks: UploaderHooks) {
    this.#term = term;
    this.#hooks = hooks;
  }

  /**
   * Uploads the batches from `from` on, up to the size of a remote segment or to a damaged range. Null if the log has
   * no such batch. Rejects with LOG_CORRUPT if the first one is damaged.
   */
  async upload(range: SegmentRange, source: BatchSource = this.#term.replica.log): Promise<UploadedSegment | null> {
    const { throttle } = this.#term.context;
    const { remoteSegmentBytes } = this.#term.context.config();
    // Charged in advance, so that concurrent uploads do not all start below the limit.
    throttle.charge(remoteSegmentBytes);
    const built = await this.producersAfter(range.previous)
      .then((snapshot) => this.#build(source, range, snapshot))
      .finally(() => throttle.charge(-remoteSegmentBytes));
    if (built === null) return null;
    throttle.charge(built.sizeBytes + built.footer.length);
    const segment = await this.put(built, () => this.#batches(source, built));
    const { producerSnapshot, sizeBytes } = built;
    const isBusy = sizeBytes >= remoteSegmentBytes;
    this.#last = isBusy || producerSnapshot.length <= IDLE_SNAPSHOT_BYTES_MAX ? { segment, producerSnapshot } : null;
    return { segment, epochs: built.epochs };
  }

  /** Uploads the batches that `built` describes, and its footer, under a new name. */
  async put(
    built: BuiltSegment,
    batches: ObjectBody["chunks"],
    name = this.#term.newSegmentName(),
  ): Promise<RemoteSegment> {
    const { context, replica } = this.#term;
    const { baseOffset, endOffset, sizeBytes, maxTimestampMs, footer, md5 } = built;
    this.#term.check();
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield* batches();
      yield footer;
    }
    try {
      await context.store.put(context.keys.segment(replica, name), {
        sizeBytes: sizeBytes + footer.length,
        md5,
        chunks,
      });
    } catch (error) {
      this.#hooks.onAbandoned(name);
      throw error;
    }
    const uploadedMs = context.clock.now();
    return { ...name, baseOffset, endOffset, sizeBytes, footerBytes: footer.length, maxTimestampMs, uploadedMs };
  }

  /** The producer state at the end of a remote segment. Null if there is none, or if its footer is lost. */
  async producersAfter(segment: RemoteSegment | undefined): Promise<Uint8Array | null> {
    if (segment === undefined) return null;
    if (this.#last !== null && isSameSegment(this.#last.segment, segment)) return this.#last.producerSnapshot;
    return (await this.footerOf(segment))?.producerSnapshot ?? null;
  }

  /** Null if it is lost; the remote segment is then reported for repair. */
  async footerOf(segment: RemoteSegment): Promise<Footer | null> {
    const { context, replica } = this.#term;
    const key = context.keys.segment(replica, segment);
    for (let attempt = 0; attempt < DOWNLOAD_ATTEMPTS; attempt++) {
      const footer = await unlessBad(readFooter(context.store, { key, segment }));
      if (footer !== null) return footer;
    }
    this.#hooks.onBadSegment(segment);
    return null;
  }

  async #build(
    source: BatchSource,
    { previous, from, to }: SegmentRange,
    producerSnapshot: Uint8Array | null,
  ): Promise<BuiltSegment | null> {
    const { log } = this.#term.replica;
    const segmentBytes = this.#term.context.config().remoteSegmentBytes;
    let builder: SegmentBuilder | null = null;
    for (let at = from, leftBytes = segmentBytes; leftBytes > 0;) {
      const damaged = source.damage.firstFrom(at);
      const endOffset = damaged === undefined || damaged.from <= from ? to : lowerOffset(to, damaged.from);
      const bounds = { endOffset, maxBytes: Math.min(READ_BLOCK_BYTES, leftBytes) };
      const chunks = at < endOffset ? await this.#read(source, at, bounds) : [];
      if (chunks.length === 0) break;
      builder ??= new SegmentBuilder({
        baseOffset: previous === undefined ? lowerOffset(from, baseOffsetOf(chunks[0]!, 0)) : from,
        producerSnapshot,
        epochAt: (offset) => log.epochAt(offset),
      });
      try {
        for (const turn of builder.addPaced(chunks, this.#term.context.clock)) await turn;
      } catch (error) {
        // A verified read records the damage in the log, which starts its repair.
        if (isTidemarkError(error)) await this.#read(source, builder.endOffset, { ...bounds, verify: true });
        throw error;
      }
      for (const chunk of chunks) releaseBlock(chunk);
      at = builder.endOffset;
      leftBytes = segmentBytes - builder.sizeBytes;
    }
    if (builder === null) return null;
    this.#term.check();
    const aborted = builder.hasTransactions ? await source.abortedBetween(from, builder.endOffset) : [];
    this.#term.check();
    const { producers } = log;
    return builder.finish({ aborted, isProducerKnown: (id) => producers.gap !== null || producers.has(id) });
  }

  async *#batches(source: BatchSource, { baseOffset, endOffset }: BuiltSegment): AsyncGenerator<Uint8Array> {
    for (let at = baseOffset; at < endOffset;) {
      const chunks = await this.#read(source, at, { endOffset, maxBytes: READ_BLOCK_BYTES });
      if (chunks.length === 0) throw new TidemarkError("REFUSED", `offset ${at} was deleted during its upload`);
      at = offsetAfter(chunks.at(-1)!);
      yield* chunks;
    }
  }

  async #read(source: BatchSource, from: Offset, limits: ReadLimits): Promise<Uint8Array[]> {
    // Reads from memory would otherwise keep the event loop from serving clients.
    await nextTurn(this.#term.context.clock);
    this.#term.check();
    // A log that is truncated or closed during the read may return anything, or fail.
    return await source.read(from, limits).finally(() => this.#term.check());
  }
}
