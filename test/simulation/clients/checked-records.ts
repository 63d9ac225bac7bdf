import { batchEnd, hasValidCrc, MAGIC_V2, magicOf } from "#protocol/records/record-batch.ts";

/**
 * The batches of a fetch response up to the first one whose CRC is invalid, as a client with `check.crcs` accepts them.
 * A partial batch at the end is ignored, as the protocol requires.
 */
export function checkedRecords(records: Uint8Array | null | undefined): { bytes: Uint8Array; isCorrupt: boolean } {
  const bytes = records ?? new Uint8Array(0);
  let at = 0;
  for (let end = batchEnd(bytes, at, bytes.length); end > 0; end = batchEnd(bytes, at, bytes.length)) {
    if (magicOf(bytes, at) !== MAGIC_V2 || !hasValidCrc(bytes, at)) {
      return { bytes: bytes.subarray(0, at), isCorrupt: true };
    }
    at = end;
  }
  return { bytes, isCorrupt: false };
}
