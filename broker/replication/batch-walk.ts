import { assert } from "#base/assert.ts";
import type { Offset } from "#base/ids.ts";
import { BATCH_HEADER_BYTES, lastOffsetOf, sizeBytesOf } from "#protocol/records/record-batch.ts";

/** Next offset after the last of the whole batches in `chunk`, which the log gave out. */
export function offsetAfter(chunk: Uint8Array): Offset {
  let at = 0;
  let next = -1;
  while (at < chunk.length) {
    assert(chunk.length - at >= BATCH_HEADER_BYTES, "the log returns complete batches");
    next = lastOffsetOf(chunk, at) + 1;
    const sizeBytes = sizeBytesOf(chunk, at);
    assert(sizeBytes >= BATCH_HEADER_BYTES, "the log returns valid batches");
    at += sizeBytes;
  }
  assert(at === chunk.length && next > 0, "the log returns complete batches");
  return next as Offset;
}
