import { BadObjectError } from "../../remote/format/bad-object.ts";
import type { Manifest, RemoteSegment } from "../../remote/format/manifest.ts";
import type { PartitionRef } from "../../remote/format/object-keys.ts";
import { blockAt, RANGE_BYTES, readBlocks, spanFrom } from "../../remote/read/block-run.ts";
import { readFooter } from "../../remote/read/read-footer.ts";
import type { History, PartitionBackup } from "../format/restore-point.ts";
import type { StoredBackup } from "./stored-backup.ts";

/** The manifest of an entry's history. Rejects with BadObjectError unless it covers the offsets below the tail. */
export async function readHistory(backup: StoredBackup, entry: PartitionBackup, history: History): Promise<Manifest> {
  const manifest = await backup.readManifest(entry, history.manifest);
  const from = manifest.segments[0]?.baseOffset ?? manifest.endOffset;
  if (from <= entry.logStart && manifest.endOffset === history.endOffset) return manifest;
  const needed = `offsets ${entry.logStart} to ${history.endOffset - 1}`;
  throw new BadObjectError(backup.historyKeys.manifest(entry, history.manifest), `does not cover ${needed}`);
}

/** All batches of a remote segment, verified, in pieces of whole batches. Rejects with BadObjectError. */
export async function* readSegment(
  { store, historyKeys }: StoredBackup,
  partition: PartitionRef,
  segment: RemoteSegment,
): AsyncGenerator<Uint8Array> {
  const key = historyKeys.segment(partition, segment);
  const { index } = await readFooter(store, { key, segment });
  for (let offset = segment.baseOffset; offset < segment.endOffset;) {
    const span = spanFrom(index, { first: blockAt(index, offset), maxBytes: RANGE_BYTES, belowOffset: Infinity });
    const { bytes, endOffset } = await readBlocks(store, { key, index }, span);
    yield bytes;
    offset = endOffset;
  }
}
