import { assert } from "#base/assert.ts";
import { NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import type { Disk } from "#ports/disk.ts";
import type { StrandedBatch } from "../storage/recovery/stranded-batches.ts";
import { baseOffsetOf, lastOffsetOf, leaderEpochOf } from "#protocol/records/record-batch.ts";
import { segmentName } from "./copy-files.ts";
import { type CopyName, directoryOf, temporaryOf } from "./copy-name.ts";

const WRITE_BYTES = 1024 * 1024;

type Origin = Pick<CopyName, "topicId" | "partition" | "atMs" | "reason">;

/** Batches, with one batch of lookahead. */
interface Source {
  head: StrandedBatch | undefined;
  readonly rest: AsyncIterator<StrandedBatch, undefined> | Iterator<StrandedBatch, undefined>;
}

/**
 * Writes batches to pending copies, and yields each copy once it is durable. The offsets in a copy ascend, so a batch
 * that damage has put out of order starts another copy. Batches that do not fit their neighbours get copies of
 * their own, whose `lastEpoch` is unknown. The copies share one origin, which tells them from those of another
 * recovery, except that a repeated first offset gets a new origin, and with it a unique name.
 * @throws TidemarkError for a disk error
 */
export async function* writePending(
  disk: Disk,
  batches: AsyncIterable<StrandedBatch> | Iterable<StrandedBatch>,
  newOrigin: () => Origin,
): AsyncGenerator<CopyName> {
  const rest = Symbol.asyncIterator in batches ? batches[Symbol.asyncIterator]() : batches[Symbol.iterator]();
  try {
    const source: Source = { head: (await rest.next()).value, rest };
    const starts = new Set<Offset>();
    let shared: Origin | undefined;
    while (source.head !== undefined) {
      const from = baseOffsetOf(source.head, 0);
      const origin = starts.has(from) ? newOrigin() : (shared ??= newOrigin());
      starts.add(from);
      yield await writeCopy(disk, source, origin);
    }
  } finally {
    await rest.return?.();
  }
}

async function writeCopy(disk: Disk, source: Source, origin: Origin): Promise<CopyName> {
  const from = baseOffsetOf(source.head!, 0);
  const { fitsNeighbours } = source.head!;
  let name: CopyName = { ...origin, from, to: from, epochBefore: NO_EPOCH, lastEpoch: NO_EPOCH };
  const directory = temporaryOf(name);
  try {
    await disk.makeFolder(directory);
    while (source.head !== undefined && baseOffsetOf(source.head, 0) >= name.to) {
      if (source.head.fitsNeighbours !== fitsNeighbours) break;
      const last = await writeSegment(disk, directory, source);
      const lastEpoch = fitsNeighbours === true ? leaderEpochOf(last, 0) : NO_EPOCH;
      name = { ...name, to: plusRecords(lastOffsetOf(last, 0), 1), lastEpoch };
    }
    await disk.syncFolder(directory);
    await disk.rename(directory, directoryOf(name));
    await disk.syncFolder("");
    return name;
  } finally {
    await disk.remove(directory);
  }
}

/** Writes and syncs the batches up to the next gap. Resolves to the last batch. */
async function writeSegment(disk: Disk, directory: string, source: Source): Promise<Uint8Array> {
  const file = await disk.open(`${directory}/${segmentName(baseOffsetOf(source.head!, 0))}`, { create: true });
  assert(file !== null, "a created file exists");
  try {
    const buffered: Uint8Array[] = [];
    for (let endBytes = 0; ;) {
      const batch = source.head!;
      buffered.push(batch);
      endBytes += batch.length;
      source.head = (await source.rest.next()).value;
      const isLast =
        source.head === undefined ||
        source.head.fitsNeighbours !== batch.fitsNeighbours ||
        baseOffsetOf(source.head, 0) !== lastOffsetOf(batch, 0) + 1;
      if (isLast || endBytes - file.sizeBytes >= WRITE_BYTES) {
        await file.write([Buffer.concat(buffered.splice(0))], file.sizeBytes);
      }
      if (!isLast) continue;
      await file.sync();
      return batch;
    }
  } finally {
    await file.close();
  }
}
