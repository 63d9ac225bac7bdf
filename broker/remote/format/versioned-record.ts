import { HEADER_BYTES, readRecord } from "#base/checked-record.ts";
import { ObjectStoreError } from "#ports/object-store.ts";

/**
 * The JSON value of the checksummed record at the start of `bytes`, and the position after it. Null if it is damaged.
 * Throws ObjectStoreError for another format version: an object of a newer release must not count as damaged.
 */
export function readVersioned(
  bytes: Uint8Array,
  expected: { readonly what: string; readonly version: number; readonly newestVersion?: number },
): { readonly value: unknown; readonly end: number } | null {
  const record = readRecord(bytes, 0);
  if (record.kind !== "record") return null;
  const { version, newestVersion = version } = expected;
  if (record.number >= version && record.number <= newestVersion) return record;
  throw new ObjectStoreError(
    "Unsuitable",
    `a ${expected.what} in the object store has format version ${record.number}, which this release cannot read: ` +
      "upgrade Tidemark",
  );
}

export const isIntegerList = (value: unknown, multipleOf = 1): value is number[] =>
  Array.isArray(value) && value.length % multipleOf === 0 && value.every(Number.isSafeInteger);

/** The size of the record that starts with `head`, according to its header. It is not verified. */
export const recordBytesOf = (head: Uint8Array): number =>
  HEADER_BYTES + (head.length < HEADER_BYTES ? 0 : new DataView(head.buffer, head.byteOffset).getUint32(0, true));
