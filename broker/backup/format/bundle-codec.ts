import { encodeRecord } from "#base/checked-record.ts";
import { crc32c } from "#base/crc32c.ts";
import type { LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import type { PartitionRef } from "../../remote/format/object-keys.ts";
import { isIntegerList, readVersioned } from "../../remote/format/versioned-record.ts";
import type { BundleName } from "./backup-keys.ts";
import { NameTable } from "./name-table.ts";

/* A bundle is a checksummed JSON record, the table, followed by the batches of its chunks in the table's order. */

const VERSION = 1;
const CHUNK_FIELDS = 7;

export interface ChunkBounds extends PartitionRef {
  /** The epoch in which the writer led the partition. The batches may have lower ones. */
  readonly leaderEpoch: LeaderEpoch;
  /** The base offset of the first batch, and the offset after the last one. */
  readonly from: Offset;
  readonly to: Offset;
}

export interface Chunk extends ChunkBounds {
  /** Together, whole batches without a gap between their offsets. */
  readonly pieces: readonly Uint8Array[];
}

export interface StoredChunk extends ChunkBounds {
  /** In the bundle. */
  readonly position: number;
  readonly sizeBytes: number;
  /** CRC-32C of the whole chunk. The CRC of a batch does not cover its offset, length and leader epoch. */
  readonly checksum: number;
}

interface StoredTable extends BundleName {
  readonly topics: readonly string[];
  /** For each chunk: index in `topics`, partition, leader epoch, from, to, bytes, checksum. */
  readonly chunks: readonly number[];
}

/** The result refers to the chunks' pieces, and copies nothing. */
export function encodeBundle({ writer, sequence }: BundleName, chunks: readonly Chunk[]): Uint8Array[] {
  const topics = new NameTable();
  const fields = chunks.flatMap(({ topicId, partition, leaderEpoch, from, to, pieces }) => [
    ...[topics.indexOf(topicId), partition, leaderEpoch, from, to],
    pieces.reduce((sum, piece) => sum + piece.length, 0),
    pieces.reduce((checksum, piece) => crc32c(piece, checksum), 0),
  ]);
  const table: StoredTable = { writer, sequence, topics: topics.names, chunks: fields };
  return [encodeRecord(VERSION, table), ...chunks.flatMap((chunk) => chunk.pieces)];
}

/** Null if the table is damaged, or is that of another bundle. Throws ObjectStoreError if a newer release wrote it. */
export function decodeTable(head: Uint8Array, name: BundleName): StoredChunk[] | null {
  const record = readVersioned(head, { what: "bundle", version: VERSION });
  const { writer, sequence, topics, chunks: fields } = (record?.value ?? {}) as Partial<StoredTable>;
  if (record === null || writer !== name.writer || sequence !== name.sequence) return null;
  if (!Array.isArray(topics) || !isIntegerList(fields, CHUNK_FIELDS)) return null;
  const chunks: StoredChunk[] = [];
  for (let at = 0, position = record.end; at < fields.length; position += fields[at + 5]!, at += CHUNK_FIELDS) {
    if (fields[at + 5]! <= 0) return null;
    chunks.push({
      topicId: topics[fields[at]!] as TopicId,
      partition: fields[at + 1] as PartitionIndex,
      leaderEpoch: fields[at + 2] as LeaderEpoch,
      from: fields[at + 3] as Offset,
      to: fields[at + 4] as Offset,
      position,
      sizeBytes: fields[at + 5]!,
      checksum: fields[at + 6]!,
    });
  }
  return chunks;
}
