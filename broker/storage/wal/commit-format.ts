import { assert } from "#base/assert.ts";
import { crc32c } from "#base/crc32c.ts";
import type { Offset, PartitionIndex, TopicId } from "#base/ids.ts";

/*
 * Format 1 of a write-ahead log file (docs/adr/0090). A file is a series of commits. Each fills whole blocks, so no
 * block with an acknowledged entry is written again while the entry is live. Numbers are big-endian.
 *
 *   commit     header, directory, entries, zeros, directory, header
 *   header     "TWAL", format (4), file id (16), sequence number (8), checkpoint generation (8), size (4),
 *              entry count (4), CRC-32C of the directory and these fields (4)
 *   directory  for each entry: member id (4), size (4), CRC-32C (4)
 *   entry      topic id (16), partition (4), position in the segment (4), the segment's base offset (8),
 *              end offset (8), the segment's bytes
 *
 * The header and the directory are stored twice, so that a torn or damaged commit still names its logs. The file id is
 * random and secret, so no record can pass for a header. The first block is an empty commit with sequence number 0.
 */

export const BLOCK_BYTES = 4096;
/** Of this format, whatever the limits of the writer. */
export const COMMIT_BYTES_LIMIT = 1024 * 1024;

const MAGIC = 0x5457414c;
const FORMAT = 1;
const HEADER = { format: 4, fileId: 8, sequence: 24, generation: 32, size: 40, count: 44, crc: 48, bytes: 52 } as const;
const SLOT = { size: 4, crc: 8, bytes: 12 } as const;
const ENTRY = { partition: 16, position: 20, baseOffset: 24, endOffset: 32, bytes: 40 } as const;
const ZEROS = new Uint8Array(BLOCK_BYTES);
const NAME_PREFIX = "write-ahead-log.";

export const walFileName = (fileId: string): string => NAME_PREFIX + fileId;

/** Null for any other file of a data directory. */
export const walFileIdOf = (name: string): string | null =>
  name.startsWith(NAME_PREFIX) && /^[0-9a-f]{32}$/.test(name.slice(NAME_PREFIX.length))
    ? name.slice(NAME_PREFIX.length)
    : null;

export interface LogName {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

/** The first bytes of each entry of a log. */
export function encodeLogName({ topicId, partition }: LogName): Uint8Array {
  const bytes = Buffer.alloc(ENTRY.position);
  bytes.write(topicId, "hex");
  bytes.writeUInt32BE(partition, ENTRY.partition);
  return bytes;
}

export interface WalSegment {
  readonly baseOffset: Offset;
}

/** Whole batches that were written to a segment. */
export interface SegmentWrite {
  readonly segment: WalSegment;
  readonly position: number;
  readonly chunks: readonly Uint8Array[];
  readonly sizeBytes: number;
  readonly endOffset: Offset;
}

export interface CommitHeader {
  readonly sequence: number;
  /** Of the last checkpoint that was durable when the commit was written. */
  readonly checkpointGeneration: number;
}

const commitBytes = (entryCount: number, entryBytes: number): number =>
  Math.ceil((2 * (HEADER.bytes + entryCount * SLOT.bytes) + entryBytes) / BLOCK_BYTES) * BLOCK_BYTES;

/** Collects the entries of one commit. It is reused for the next commit once its chunks are written. */
export class CommitBuilder {
  readonly #header = Buffer.alloc(HEADER.bytes);
  readonly #directory: Buffer;
  readonly #entries: Buffer;
  #count = 0;
  #entryBytes = 0;

  constructor(fileId: string, sizeBytesMax: number) {
    assert(walFileIdOf(walFileName(fileId)) === fileId, "a file id has 32 hexadecimal digits");
    assert(sizeBytesMax <= COMMIT_BYTES_LIMIT, "a reader can hold every commit");
    this.#header.writeUInt32BE(MAGIC);
    this.#header.writeUInt32BE(FORMAT, HEADER.format);
    this.#header.write(fileId, HEADER.fileId, "hex");
    this.#entries = Buffer.allocUnsafeSlow(sizeBytesMax);
    this.#directory = Buffer.allocUnsafeSlow(Math.ceil(sizeBytesMax / (ENTRY.bytes + 2 * SLOT.bytes)) * SLOT.bytes);
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  get sizeBytes(): number {
    return commitBytes(this.#count, this.#entryBytes);
  }

  /** Copies the write. False if it does not fit. */
  add(member: { readonly id: number; readonly encodedName: Uint8Array }, write: SegmentWrite): boolean {
    const entries = this.#entries;
    const start = this.#entryBytes;
    const end = start + ENTRY.bytes + write.sizeBytes;
    if (commitBytes(this.#count + 1, end) > entries.length) return false;
    entries.set(member.encodedName, start);
    entries.writeUInt32BE(write.position, start + ENTRY.position);
    entries.writeDoubleBE(write.segment.baseOffset, start + ENTRY.baseOffset);
    entries.writeDoubleBE(write.endOffset, start + ENTRY.endOffset);
    let at = start + ENTRY.bytes;
    for (const chunk of write.chunks) {
      entries.set(chunk, at);
      at += chunk.length;
    }
    assert(at === end, "the chunks of a write have its size");
    const slotAt = this.#count++ * SLOT.bytes;
    this.#directory.writeUInt32BE(member.id, slotAt);
    this.#directory.writeUInt32BE(end - start, slotAt + SLOT.size);
    this.#directory.writeUInt32BE(crc32c(entries.subarray(start, end)), slotAt + SLOT.crc);
    this.#entryBytes = end;
    return true;
  }

  /** The chunks are valid until the next `add`, and the builder is empty again. */
  finish({ sequence, checkpointGeneration }: CommitHeader): Uint8Array[] {
    const { sizeBytes } = this;
    const header = this.#header;
    const directory = this.#directory.subarray(0, this.#count * SLOT.bytes);
    header.writeDoubleBE(sequence, HEADER.sequence);
    header.writeDoubleBE(checkpointGeneration, HEADER.generation);
    header.writeUInt32BE(sizeBytes, HEADER.size);
    header.writeUInt32BE(this.#count, HEADER.count);
    header.writeUInt32BE(headerCrc(header, directory), HEADER.crc);
    const entries = this.#entries.subarray(0, this.#entryBytes);
    const padding = ZEROS.subarray(0, sizeBytes - 2 * (header.length + directory.length) - entries.length);
    this.#count = 0;
    this.#entryBytes = 0;
    return [header, directory, entries, padding, directory, header].filter(({ length }) => length > 0);
  }
}

const headerCrc = (header: Uint8Array, directory: Uint8Array): number =>
  crc32c(header.subarray(0, HEADER.crc), crc32c(directory));

/** A commit of which at least one header and directory are intact. Its entries may not be. */
export interface Commit extends CommitHeader {
  /** In the bytes that were searched. */
  readonly start: number;
  readonly directory: Buffer;
  readonly entryBytes: Buffer;
}

/** The commits of this file that lie completely within `bytes`, which start at a block. Accepts any content. */
export function commitsIn(bytes: Buffer, fileId: string): Commit[] {
  const id = Buffer.from(fileId, "hex");
  const commits = new Map<number, Commit>();
  for (let block = 0; block + BLOCK_BYTES <= bytes.length; block += BLOCK_BYTES) {
    const first = commitAt(bytes, id, { headerAt: block, isLast: false });
    const last = commitAt(bytes, id, { headerAt: block + BLOCK_BYTES - HEADER.bytes, isLast: true });
    for (const commit of [first, last]) if (commit !== null) commits.set(commit.sequence, commit);
  }
  return [...commits.values()];
}

/** `isLast`: the header is the copy that ends its commit. */
function commitAt(bytes: Buffer, id: Buffer, { headerAt, isLast }: { headerAt: number; isLast: boolean }) {
  if (bytes.readUInt32BE(headerAt) !== MAGIC) return null;
  const header = bytes.subarray(headerAt, headerAt + HEADER.bytes);
  if (header.readUInt32BE(HEADER.format) !== FORMAT) return null;
  if (!id.equals(header.subarray(HEADER.fileId, HEADER.sequence))) return null;
  const sizeBytes = header.readUInt32BE(HEADER.size);
  const directoryBytes = header.readUInt32BE(HEADER.count) * SLOT.bytes;
  const start = isLast ? headerAt + HEADER.bytes - sizeBytes : headerAt;
  const frameBytes = HEADER.bytes + directoryBytes;
  if (start < 0 || start + sizeBytes > bytes.length || 2 * frameBytes > sizeBytes) return null;
  const directoryAt = isLast ? headerAt - directoryBytes : headerAt + HEADER.bytes;
  const directory = bytes.subarray(directoryAt, directoryAt + directoryBytes);
  if (header.readUInt32BE(HEADER.crc) !== headerCrc(header, directory)) return null;
  return {
    sequence: header.readDoubleBE(HEADER.sequence),
    checkpointGeneration: header.readDoubleBE(HEADER.generation),
    start,
    directory,
    entryBytes: bytes.subarray(start + frameBytes, start + sizeBytes - frameBytes),
  } satisfies Commit;
}

export interface Entry {
  readonly memberId: number;
  /** The size of its write, which is known even if the entry is invalid. */
  readonly sizeBytes: number;
  /** Null if the entry is torn or damaged. */
  readonly content: Buffer | null;
}

/** Verifies only the entries whose member `isWanted`, and skips the others. */
export function* entriesOf({ directory, entryBytes }: Commit, isWanted: (id: number) => boolean): Generator<Entry> {
  for (let slotAt = 0, at = 0; slotAt < directory.length; slotAt += SLOT.bytes) {
    const memberId = directory.readUInt32BE(slotAt);
    const start = at;
    at += directory.readUInt32BE(slotAt + SLOT.size);
    if (!isWanted(memberId)) continue;
    const content = entryBytes.subarray(start, at);
    const isIntact = content.length > ENTRY.bytes && crc32c(content) === directory.readUInt32BE(slotAt + SLOT.crc);
    yield { memberId, sizeBytes: at - start - ENTRY.bytes, content: isIntact ? content : null };
  }
}

export const logNameOf = (content: Buffer): LogName => ({
  topicId: content.toString("hex", 0, ENTRY.partition) as TopicId,
  partition: content.readUInt32BE(ENTRY.partition) as PartitionIndex,
});

/** Its one chunk is a view on `content`. */
export const writeOf = (content: Buffer): SegmentWrite => ({
  segment: { baseOffset: content.readDoubleBE(ENTRY.baseOffset) as Offset },
  position: content.readUInt32BE(ENTRY.position),
  chunks: [content.subarray(ENTRY.bytes)],
  sizeBytes: content.length - ENTRY.bytes,
  endOffset: content.readDoubleBE(ENTRY.endOffset) as Offset,
});
