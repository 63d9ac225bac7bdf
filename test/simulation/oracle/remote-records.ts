import type { Manifest } from "../../../broker/remote/format/manifest.ts";
import { WALL_START_MS } from "../world/process.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";

/** A batch of a remote segment, and the names of its records. */
export interface RemoteBatch extends MirroredBatch {
  readonly ids: readonly number[];
}

/** A manifest in the store, and the batches of its remote segments. */
export interface MirroredManifest {
  readonly key: string;
  readonly manifest: Manifest;
  readonly batches: readonly RemoteBatch[];
}

/** What the oracle knows of the remote tier of a partition, from the first time that its topic is tiered. */
export class RemoteRecords {
  /** The manifest that a new leader would continue; null if there is none. */
  newest: MirroredManifest | null = null;
  /** By broker: its last manifest, if that is of a replaced generation. A deposed leader still serves it. */
  readonly superseded = new Map<number, MirroredManifest>();
  /** The highest end of a manifest that was stored before any claim of a higher epoch. Only those can be confirmed. */
  confirmedEnd = 0;
  /** Some replica relies on the store for the records below this offset. */
  reliedEnd = 0;
  /** Disabling tiering has deleted records, at most those below this offset. */
  disabledEnd = 0;
  /** −1: unlimited. */
  retentionBytes = -1;
  retentionMs = -1;
  readonly #nowMs: () => number;
  /** By base offset, the batches that any replica has ever had. After a truncation they may overlap. */
  readonly #batches: (Pick<MirroredBatch, "sizeBytes" | "maxTimestampMs"> | undefined)[] = [];
  #expiredEnd = 0;
  /** Of the batches from `#expiredEnd` on. */
  #retainedBytes = 0;

  /** @param nowMs  by the clock that is furthest ahead. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get end(): number {
    return this.newest?.manifest.endOffset ?? 0;
  }

  /** Total retention may have deleted the records below this offset, if each offset counts once. */
  get expiredEnd(): number {
    const latestMs = WALL_START_MS + this.#nowMs() + 1;
    while (this.#expiredEnd < this.#batches.length) {
      const batch = this.#batches[this.#expiredEnd];
      if (batch !== undefined) {
        const isTooMuch = this.retentionBytes >= 0 && this.#retainedBytes - batch.sizeBytes >= this.retentionBytes;
        const isTooOld = this.retentionMs >= 0 && latestMs - batch.maxTimestampMs > this.retentionMs;
        if (!isTooMuch && !isTooOld) break;
        this.#retainedBytes -= batch.sizeBytes;
      }
      this.#expiredEnd++;
    }
    return this.#expiredEnd;
  }

  /** A truncated batch or a compacted record is not in the store, so its timestamp does not delay retention. */
  noteStored({ baseOffset, count, maxTimestampMs }: MirroredBatch): void {
    for (let offset = baseOffset; offset < baseOffset + count; offset++) {
      const known = this.#batches[offset];
      if (known === undefined || known.maxTimestampMs <= maxTimestampMs) continue;
      this.#batches[offset] = { ...known, maxTimestampMs };
    }
  }

  /** Of two batches at one offset, the larger size and the older timestamp count. */
  noteBatch({ baseOffset, count, sizeBytes, maxTimestampMs }: MirroredBatch): void {
    const known = this.#batches[baseOffset] ?? { sizeBytes: 0, maxTimestampMs };
    this.#batches[baseOffset] = {
      sizeBytes: Math.max(known.sizeBytes, sizeBytes),
      maxTimestampMs: Math.min(known.maxTimestampMs, maxTimestampMs),
    };
    this.#batches.length = Math.max(this.#batches.length, baseOffset + count);
    if (baseOffset >= this.#expiredEnd) this.#retainedBytes += Math.max(0, sizeBytes - known.sizeBytes);
  }
}
