import { baseOffsetOf, batchEnd, hasValidCrc, MAGIC_V2, magicOf } from "#protocol/records/record-batch.ts";
import { type FileNode, PAGE_BYTES } from "../world/disk-nodes.ts";
import { type DamagedRecords, headerOf } from "./damaged-records.ts";
import type { NamesOf } from "./record-names.ts";
import { type MirroredBatch, mirroredBatch } from "./mirrored-batch.ts";

const MAGIC_AT = 16;

/** The base offset in the name of a segment file. */
export const startOf = ({ name }: FileNode): number => Number(name.slice(0, 20));

/** The batch at `at` if it is complete and its CRC is valid; otherwise null. */
export function validBatchAt(bytes: Uint8Array, at: number): MirroredBatch | null {
  const isValid = batchEnd(bytes, at, bytes.length) > 0 && magicOf(bytes, at) === MAGIC_V2 && hasValidCrc(bytes, at);
  return isValid ? mirroredBatch(bytes, at) : null;
}

/** Every position from `from` on at which a complete batch could start. */
export function* batchCandidates(bytes: Uint8Array, from: number): Generator<number> {
  for (let magic = bytes.indexOf(MAGIC_V2, from + MAGIC_AT); magic >= 0; magic = bytes.indexOf(MAGIC_V2, magic + 1)) {
    if (batchEnd(bytes, magic - MAGIC_AT, bytes.length) > 0) yield magic - MAGIC_AT;
  }
}

/** Whether the same batch occurs again later in the file. */
const recursAfter = (bytes: Uint8Array, { at, sizeBytes }: MirroredBatch): boolean =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(
    bytes.subarray(at, at + sizeBytes),
    at + sizeBytes,
  );

/**
 * The valid, consecutive batches of one segment file. Only injected damage is skipped: the oracle remembers which
 * records it has destroyed.
 */
export class FileMirror {
  readonly file: FileNode;
  readonly start: number;
  readonly batches: MirroredBatch[] = [];
  readonly ids: number[] = [];
  /**
   * A batch at or above this offset belongs to a later segment. A misdirected write has copied it here, or recovery has
   * ended this segment within a gap, and left the bytes after the gap for repair to remove.
   */
  readonly endLimit: number;
  parsedBytes = 0;
  #seenVersion = -1;

  constructor(file: FileNode, endLimit: number) {
    this.file = file;
    this.start = startOf(file);
    this.endLimit = endLimit;
  }

  get end(): number {
    return this.start + this.ids.length;
  }

  /** The file has not changed since it was parsed. */
  get isCurrent(): boolean {
    return this.#seenVersion === this.file.version;
  }

  /**
   * The batches after a gap end within their page, at bytes that are no batch. A page of another partition's batches
   * looks the same, so recovery cannot keep them.
   */
  get isTornAfterGap(): boolean {
    const resumed = this.batches[this.batches.findLastIndex(({ isIntact }) => !isIntact) + 1];
    if (resumed === undefined || resumed === this.batches[0] || this.parsedBytes >= this.file.sizeBytes) return false;
    return this.parsedBytes <= resumed.at - (resumed.at % PAGE_BYTES) + PAGE_BYTES;
  }

  parse(namesOf: NamesOf, damage: DamagedRecords | null): void {
    const bytes = this.file.content;
    this.#seenVersion = this.file.version;
    while (this.parsedBytes < bytes.length && this.end < this.endLimit) {
      let batch = validBatchAt(bytes, this.parsedBytes);
      if (batch?.baseOffset !== this.end || damage?.forged.has(headerOf(batch)) === true) {
        batch = damage === null ? null : this.#resume(bytes, damage);
        if (batch === null) return;
      }
      this.batches.push(batch);
      for (const id of namesOf(bytes, batch.at)) this.ids.push(id);
      this.parsedBytes = batch.at + batch.sizeBytes;
    }
  }

  /** Finds the first batch after injected damage, and fills the gap before it. */
  #resume(bytes: Uint8Array, damage: DamagedRecords): MirroredBatch | null {
    const knownTo = Math.min(damage.knownTo(this.end), this.endLimit - 1);
    if (knownTo === this.end && !damage.hasMisplacedBatch) return null;
    for (const at of batchCandidates(bytes, this.parsedBytes)) {
      const baseOffset = baseOffsetOf(bytes, at);
      // A torn write can zero a batch's base offset and nothing else: the CRC does not cover that field.
      if (baseOffset === 0 && at > 0) continue;
      const batch = baseOffset >= this.end && baseOffset <= knownTo ? validBatchAt(bytes, at) : null;
      if (batch === null || damage.forged.has(headerOf(batch))) continue;
      // A misdirected write has copied this batch into the gap. Truncations and appends apply to the original.
      const isOriginal = damage.originalPositions.get(headerOf(batch)) === at;
      if (damage.hasMisplacedBatch && !isOriginal && recursAfter(bytes, batch)) continue;
      damage.fill(this, this.end, baseOffset);
      return batch;
    }
    return null;
  }

  /** Forgets the batches from number `count` on, until the file is parsed again. */
  trim(count: number): void {
    const first = this.batches[count];
    if (first === undefined) return;
    this.batches.length = count;
    this.ids.length = first.baseOffset - this.start;
    this.parsedBytes = first.at;
    this.#seenVersion = -1;
  }
}
