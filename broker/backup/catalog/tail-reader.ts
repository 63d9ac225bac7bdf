import { lowerOffset, type Offset, partitionKey, plusRecords } from "#base/ids.ts";
import { BadObjectError } from "../../remote/format/bad-object.ts";
import { baseOffsetOf, batchEnd, lastOffsetOf } from "#protocol/records/record-batch.ts";
import type { ChunkBounds } from "../format/bundle-codec.ts";
import type { BundleRun, PartitionBackup } from "../format/restore-point.ts";
import { type ListedBundle, listBundles, type ReadChunk, readChunks, spans } from "./bundle-reader.ts";
import { readAhead } from "./read-ahead.ts";
import type { StoredBackup } from "./stored-backup.ts";

const READ_AHEAD = { itemsMax: 32, bytesMax: 48 * 1024 * 1024, bytesOf: (one: ListedBundle) => one.sizeBytes };

/** Each entry gets its `batches` in the order of their offsets, and then one `end` or `failed`. */
export type TailEvent =
  /** Verified batches, which continue the previous ones up to below `endOffset`. */
  | {
      readonly kind: "batches";
      readonly entry: PartitionBackup;
      readonly batches: Uint8Array;
      readonly endOffset: Offset;
    }
  | { readonly kind: "end"; readonly entry: PartitionBackup }
  /** No intact chunk has the offsets in `[from, to)`. */
  | {
      readonly kind: "failed";
      readonly entry: PartitionBackup;
      readonly error: BadObjectError;
      readonly from: Offset;
      readonly to: Offset;
    };

interface Cursor {
  readonly entry: PartitionBackup;
  readonly run: BundleRun;
  nextOffset: Offset;
  /** The last bundle with batches that were used. */
  usedSequence: number;
  /** A bundle after that one whose table or chunk is damaged. */
  damagedKey: string | null;
  /** The first offsets of the intact chunks that did not continue the run. */
  readonly unused: Offset[];
}

/**
 * Reads the tails of many partitions of one restore point together, so that the number of requests follows the bundles.
 * A missing or damaged bundle fails only the partitions that need it. Rejects with ObjectStoreError.
 */
export async function* readTails(backup: StoredBackup, entries: readonly PartitionBackup[]): AsyncGenerator<TailEvent> {
  const runs = entries.flatMap(({ tail }) => tail);
  const bundles = await listBundles(backup, runs);
  // The first runs of all partitions, then the second ones: only the bundles of one writer have a known order.
  for (let index = 0, open = entries; open.length > 0; index++) {
    const cursors: Cursor[] = [];
    for (const entry of open) {
      const run = entry.tail[index];
      if (run === undefined) yield { kind: "end", entry };
      else cursors.push(cursorAt(entry, run));
    }
    yield* readRuns(backup, cursors, bundles);
    for (const cursor of cursors) {
      if (isDone(cursor)) continue;
      const { entry, run, nextOffset: from, unused } = cursor;
      const to = unused.filter((offset) => offset > from).reduce(lowerOffset, run.to);
      yield { kind: "failed", entry, error: gapError(backup, cursor, bundles), from, to };
    }
    open = cursors.filter(isDone).map(({ entry }) => entry);
  }
}

function cursorAt(entry: PartitionBackup, run: BundleRun): Cursor {
  return { entry, run, nextOffset: run.from, usedSequence: run.firstSequence - 1, damagedKey: null, unused: [] };
}

const isDone = ({ nextOffset, run }: Cursor): boolean => nextOffset >= run.to;

/** A deposed leader, or this writer in another leader epoch, may have stored other records at the same offsets. */
const belongsTo = (run: BundleRun, chunk: ChunkBounds): boolean =>
  chunk.leaderEpoch === run.leaderEpoch && chunk.from < run.to && chunk.to > run.from;

async function* readRuns(
  backup: StoredBackup,
  cursors: readonly Cursor[],
  stored: readonly ListedBundle[],
): AsyncGenerator<TailEvent> {
  const byPartition = new Map(cursors.map((cursor) => [partitionKey(cursor.entry), cursor]));
  const read = async (bundle: ListedBundle): Promise<{ bundle: ListedBundle; chunks: ReadChunk[] | null }> => {
    const isWanted = (chunk: ChunkBounds): boolean => {
      const run = byPartition.get(partitionKey(chunk))?.run;
      return run !== undefined && spans(run, bundle) && belongsTo(run, chunk);
    };
    return { bundle, chunks: await readChunks(backup, bundle, isWanted) };
  };
  const bundles = stored.filter((bundle) => cursors.some(({ run }) => spans(run, bundle)));
  for await (const { bundle, chunks } of readAhead(bundles, read, READ_AHEAD)) {
    if (chunks === null) for (const one of cursors) if (spans(one.run, bundle)) one.damagedKey ??= bundle.key;
    for (const chunk of chunks ?? []) {
      const cursor = byPartition.get(partitionKey(chunk))!;
      if (chunk.batches === null) cursor.damagedKey ??= bundle.key;
      const batches = chunk.batches === null ? null : advance(cursor, chunk.batches);
      if (batches === null && chunk.batches !== null) cursor.unused.push(chunk.from);
      if (batches === null) continue;
      cursor.usedSequence = bundle.sequence;
      cursor.damagedKey = null;
      yield { kind: "batches", entry: cursor.entry, batches, endOffset: cursor.nextOffset };
    }
  }
}

/** The batches that continue the run; null if there are none. After a failed upload, chunks repeat or skip offsets. */
function advance(cursor: Cursor, bytes: Uint8Array): Uint8Array | null {
  let start = 0;
  let end = 0;
  for (let next = batchEnd(bytes, 0, bytes.length); next > end; next = batchEnd(bytes, end, bytes.length)) {
    const endOffset = plusRecords(lastOffsetOf(bytes, end), 1);
    if (start === end && endOffset <= cursor.nextOffset) start = next;
    else if (baseOffsetOf(bytes, end) === cursor.nextOffset && endOffset <= cursor.run.to)
      cursor.nextOffset = endOffset;
    else break;
    end = next;
  }
  return end > start ? bytes.subarray(start, end) : null;
}

function gapError({ keys }: StoredBackup, cursor: Cursor, stored: readonly ListedBundle[]): BadObjectError {
  const { run, usedSequence, damagedKey, nextOffset } = cursor;
  if (damagedKey !== null) return new BadObjectError(damagedKey, "is damaged");
  const present = new Set(stored.filter((bundle) => spans(run, bundle)).map(({ sequence }) => sequence));
  let sequence = Math.min(usedSequence + 1, run.lastSequence);
  while (sequence < run.lastSequence && present.has(sequence)) sequence++;
  const defect = present.has(sequence) ? `does not continue the partition at offset ${nextOffset}` : "is missing";
  return new BadObjectError(keys.bundle({ writer: run.writer, sequence }), defect);
}
