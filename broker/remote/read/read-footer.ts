import type { ObjectStore } from "#ports/object-store.ts";
import { BadObjectError } from "../format/bad-object.ts";
import { decodeFooter, decodeIndex, type Footer, type SegmentIndex } from "../format/footer-codec.ts";
import type { RemoteSegment } from "../format/manifest.ts";
import { recordBytesOf } from "../format/versioned-record.ts";

/** Nearly every index is smaller. The producer state that follows it may be far larger. */
const INDEX_GUESS_BYTES = 256 * 1024;

export interface StoredSegment {
  readonly key: string;
  readonly segment: RemoteSegment;
}

/** Rejects with BadObjectError if the object is missing or too short. */
export async function readRange(
  store: ObjectStore,
  key: string,
  range: { readonly position: number; readonly sizeBytes: number },
): Promise<Uint8Array> {
  const bytes = await store.get(key, range);
  if (bytes === null) throw new BadObjectError(key, "is missing");
  if (bytes.length !== range.sizeBytes) throw new BadObjectError(key, "is truncated");
  return bytes;
}

/** The verified footer of a remote segment. Rejects with BadObjectError, or another ObjectStoreError. */
export async function readFooter(store: ObjectStore, { key, segment }: StoredSegment): Promise<Footer> {
  const bytes = await readRange(store, key, { position: segment.sizeBytes, sizeBytes: segment.footerBytes });
  const footer = decodeFooter(bytes, segment);
  if (footer === null) throw new BadObjectError(key, "has a damaged footer");
  return footer;
}

/** Like `readFooter`, without the producer state. */
export async function readIndex(store: ObjectStore, { key, segment }: StoredSegment): Promise<SegmentIndex> {
  const { sizeBytes: position, footerBytes } = segment;
  let bytes = await readRange(store, key, { position, sizeBytes: Math.min(footerBytes, INDEX_GUESS_BYTES) });
  const sizeBytes = Math.min(footerBytes, recordBytesOf(bytes));
  if (sizeBytes > bytes.length) bytes = await readRange(store, key, { position, sizeBytes });
  const index = decodeIndex(bytes, segment);
  if (index === null) throw new BadObjectError(key, "has a damaged footer");
  return index;
}
