import { createHash } from "node:crypto";
import { nextTurn } from "#base/clock.ts";
import type { Offset } from "#base/ids.ts";
import { pacedHash } from "../../remote/format/paced-hash.ts";
import { READ_BLOCK_BYTES } from "../../storage/shared-storage.ts";
import type { BackupKeys } from "../format/backup-keys.ts";
import { type Chunk, encodeBundle } from "../format/bundle-codec.ts";
import type { PartitionCoverage } from "./partition-coverage.ts";
import type { TailPiece } from "./tail-state.ts";
import type { BackupContext } from "./upload-context.ts";

/** Reads from memory would keep the event loop from serving clients, so it gets a turn after this many chunks. */
const CHUNKS_IN_ONE_TURN = 64;

interface Unstored {
  readonly key: string;
  readonly pieces: readonly Uint8Array[];
  readonly sizeBytes: number;
  /** Computed for the first put. */
  md5: Uint8Array | null;
  /** Null after a failure. */
  put: Promise<void> | null;
}

/**
 * Fills and uploads one broker's bundles. A bundle stays in memory until it is stored, and a failed put is repeated
 * with the same key and content, so tails have neither gaps nor duplicates. Calls must not overlap.
 */
export class BundleWriter {
  readonly #context: BackupContext;
  readonly #keys: BackupKeys;
  readonly #unstored = new Set<Unstored>();
  #open: { readonly chunks: Chunk[]; sizeBytes: number } = { chunks: [], sizeBytes: 0 };
  #lastSequence = 0;
  #bundledBytes = 0;

  constructor(context: BackupContext, keys: BackupKeys) {
    this.#context = context;
    this.#keys = keys;
  }

  /** Of the last bundle whose upload has started; 0 before the first. */
  get lastSequence(): number {
    return this.#lastSequence;
  }

  /** The moment against which the age of a tail is measured. */
  get now(): TailPiece["since"] {
    return { atMs: this.#context.clock.monotonic(), bundledBytes: this.#bundledBytes };
  }

  /**
   * Adds the partition's next chunk, which ends at or below `to`, and starts the upload of a full bundle. Other results
   * and errors are those of `PartitionCoverage.read`. Also rejects with ObjectStoreError.
   */
  async addChunk(coverage: PartitionCoverage, to: Offset): Promise<"added" | "restarted" | null> {
    const { clock, limits } = this.#context;
    await this.#storeAllBut(limits.bundlesInFlight - 1);
    const open = this.#open;
    const chunk = await coverage.read({ to, maxBytes: limits.bundleBytes - open.sizeBytes });
    if (chunk === null || chunk === "restarted") return chunk;
    const { replica, leaderEpoch } = coverage.term;
    const { topicId, partition } = replica;
    coverage.add(chunk, { sequence: this.#lastSequence + 1, since: this.now });
    open.chunks.push({ topicId, partition, leaderEpoch, from: chunk.from, to: chunk.to, pieces: [chunk.batches] });
    open.sizeBytes += chunk.batches.length;
    // A bundle has only one chunk of a partition.
    if (open.sizeBytes >= limits.bundleBytes || chunk.to < to) this.seal();
    if (chunk.batches.length >= READ_BLOCK_BYTES || open.chunks.length % CHUNKS_IN_ONE_TURN === 0)
      await nextTurn(clock);
    return "added";
  }

  /** Starts the upload of the bundle that is being filled. It does not wait for the rate limit, but counts for it. */
  seal(): void {
    const { throttle, writer } = this.#context;
    if (this.#open.chunks.length === 0) return;
    const name = { writer, sequence: ++this.#lastSequence };
    const pieces = encodeBundle(name, this.#open.chunks);
    const sizeBytes = pieces.reduce((sum, { length }) => sum + length, 0);
    const bundle: Unstored = { key: this.#keys.bundle(name), pieces, sizeBytes, md5: null, put: null };
    this.#open = { chunks: [], sizeBytes: 0 };
    this.#bundledBytes += sizeBytes;
    throttle.charge(sizeBytes);
    this.#unstored.add(bundle);
    void this.#put(bundle);
  }

  /** Resolves when every chunk is stored. Rejects with ObjectStoreError. */
  async flush(): Promise<void> {
    this.seal();
    await this.#storeAllBut(0);
  }

  async #storeAllBut(count: number): Promise<void> {
    while (this.#unstored.size > count) await Promise.race(Array.from(this.#unstored, (one) => this.#put(one)));
  }

  #put(bundle: Unstored): Promise<void> {
    if (bundle.put !== null) return bundle.put;
    const put = this.#store(bundle);
    // The next caller that waits repeats the put, and gets its error.
    put.catch(() => (bundle.put = null));
    bundle.put = put;
    return put;
  }

  async #store(bundle: Unstored): Promise<void> {
    const { clock, store, figures } = this.#context;
    const { key, pieces, sizeBytes } = bundle;
    if (bundle.md5 === null) {
      const hash = createHash("md5");
      for (const turn of pacedHash(hash, pieces, clock)) await turn;
      bundle.md5 = hash.digest();
    }
    await store.put(key, { sizeBytes, md5: bundle.md5, chunks: () => pieces });
    this.#unstored.delete(bundle);
    figures.uploadedBytes += sizeBytes;
  }
}
