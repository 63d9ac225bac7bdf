import { HEADER_BYTES, readRecord } from "#base/checked-record.ts";
import type { Offset } from "#base/ids.ts";
import { batchPositions, lastOffsetOf, leaderEpochOf } from "#protocol/records/record-batch.ts";
import { DOWNLOAD_ATTEMPTS, unlessBad } from "../../remote/format/bad-object.ts";
import { decodeFooter, type SegmentIndex } from "../../remote/format/footer-codec.ts";
import type { RemoteSegment } from "../../remote/format/manifest.ts";
import { compareNames } from "../../remote/format/object-keys.ts";
import { type FoundObject, listAll } from "../../remote/store/list-all.ts";
import { readBlocks, spanFrom } from "../../remote/read/block-run.ts";
import type { LeaderTerm } from "./leader-term.ts";

/** How much of an object's end is searched for its footer, first and at most. */
const TAIL_BYTES = [64 * 1024, 16 * 1024 * 1024];
const INDEX_START = '{"baseOffset":';

/**
 * Describes a generation's remote segments without a manifest, from their footers: newest first, and those that
 * await deletion last. They agree with the log's leader epochs. Each object that is not in `known` takes two requests.
 */
export async function recoverSegments(
  term: LeaderTerm,
  { generation, known }: { generation: string; known: readonly RemoteSegment[] },
): Promise<RemoteSegment[]> {
  const { context, replica } = term;
  const names = new Set(known.map(({ name }) => name));
  const listed = await listAll(context, { prefix: context.keys.segmentsPrefix(replica, generation) });
  const recovered: RemoteSegment[] = [];
  const isReleased = ({ key }: FoundObject): number => Number(context.garbage.has(key));
  listed.sort((one, other) => isReleased(one) - isReleased(other) || compareNames(other, one));
  for (const object of listed.filter(({ name }) => !names.has(name))) {
    for (let attempt = 0; attempt < DOWNLOAD_ATTEMPTS; attempt++) {
      term.check();
      const found = await describe(term, object);
      if (found === null || !(await unlessBad(agrees(term, object.key, found.index)))) continue;
      recovered.push(found.segment);
      break;
    }
  }
  return recovered;
}

async function describe(
  { context }: LeaderTerm,
  object: FoundObject,
): Promise<{ segment: RemoteSegment; index: SegmentIndex } | null> {
  for (const tailBytes of TAIL_BYTES) {
    const position = Math.max(0, object.sizeBytes - tailBytes);
    const bytes =
      object.sizeBytes === 0 ? null : await context.store.get(object.key, { position, sizeBytes: tailBytes });
    if (bytes === null) return null;
    const index = findIndex(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), position);
    if (index === null && position > 0) continue;
    if (index === null) return null;
    const sizeBytes = index.endPositions.at(-1)!;
    const segment: RemoteSegment = {
      generation: object.generation,
      name: object.name,
      baseOffset: index.baseOffset,
      endOffset: index.endOffsets.at(-1) as Offset,
      sizeBytes,
      footerBytes: object.sizeBytes - sizeBytes,
      maxTimestampMs: index.maxTimestamps.reduce((max, timestampMs) => Math.max(max, timestampMs), -1),
      uploadedMs: object.modifiedMs,
    };
    return { segment, index };
  }
  return null;
}

/** Only the last match counts, so the value of a record cannot pass for the footer. */
function findIndex(tail: Buffer, position: number): SegmentIndex | null {
  const start = tail.lastIndexOf(INDEX_START) - HEADER_BYTES;
  const record = start < 0 ? null : readRecord(tail, start);
  if (record?.kind !== "record") return null;
  const { baseOffset, endOffsets } = record.value as Partial<SegmentIndex>;
  if (baseOffset === undefined || !Array.isArray(endOffsets)) return null;
  const bounds = { baseOffset, endOffset: endOffsets.at(-1) as Offset, sizeBytes: position + start };
  return decodeFooter(tail.subarray(start), bounds)?.index ?? null;
}

/** Compares the leader epoch of the last batch: an object from before an unclean election has other records. */
async function agrees({ context, replica }: LeaderTerm, key: string, index: SegmentIndex): Promise<boolean> {
  const span = spanFrom(index, { first: index.endOffsets.length - 1 });
  const { bytes } = await readBlocks(context.store, { key, index }, span);
  const last = [...batchPositions(bytes)].at(-1)!;
  return leaderEpochOf(bytes, last) === replica.log.epochAt(lastOffsetOf(bytes, last));
}
