import type { Offset } from "#base/ids.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { BATCH_HEADER_BYTES, baseOffsetOf, lastOffsetOf, MAGIC_V2, magicOf } from "#protocol/records/record-batch.ts";
import type { OffsetEntry } from "../indexes/offset-index.ts";
import type { Segment } from "../segment.ts";
import { missing } from "../files/open-files.ts";
import type { SharedStorage } from "../shared-storage.ts";
import { type Place, type ReadableFile, zeroingUnreadable } from "./segment-survey.ts";

export const startOf = (segment: Segment): Place => ({ position: 0, offset: segment.baseOffset });

/**
 * The place of the batch that an index entry points at, if the batch header has the entry's offset. The two confirm
 * each other, so the index needs no checksum for this.
 */
export async function confirmedPlace(file: ReadableFile, entry: OffsetEntry): Promise<Place | null> {
  const header = new Uint8Array(BATCH_HEADER_BYTES);
  if ((await zeroingUnreadable(file).read(header, entry.position)) < BATCH_HEADER_BYTES) return null;
  const offset = baseOffsetOf(header, 0);
  const isConfirmed = magicOf(header, 0) === MAGIC_V2 && lastOffsetOf(header, 0) === entry.offset;
  return isConfirmed && offset <= entry.offset ? { position: entry.position, offset } : null;
}

/** Where to start a survey that must include `target`. The start of the segment if the index does not help. */
export async function placeBefore(shared: SharedStorage, segment: Segment, target: Offset): Promise<Place> {
  const entry = target > segment.baseOffset ? await orUnreadable(segment.offsetIndex.lookup(target), null) : null;
  if (entry === null || entry.offset > target) return startOf(segment);
  const place = await shared.files.use(segment.path, { create: false }, (file) => confirmedPlace(file, entry));
  return place === null || place === missing || place.offset < segment.baseOffset ? startOf(segment) : place;
}
