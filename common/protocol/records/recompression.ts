import type { TimeSlices } from "../../base/time-slices.ts";
import { type Compression, compressInThread, withDecompressed } from "./compression-in-threads.ts";
import { isMalformed } from "../malformed.ts";
import {
  attributeBits,
  attributesOf,
  BATCH_HEADER_BYTES,
  compressionCodecs,
  compressionOf,
  withBody,
} from "./record-batch.ts";
import {
  type BatchFault,
  type BatchLimits,
  tooLarge,
  UNREADABLE,
  validateDecompressed,
} from "./record-batch-validation.ts";

export type Recompressed =
  { readonly kind: "batch"; readonly bytes: Uint8Array } | { readonly kind: "fault"; readonly fault: BatchFault };

interface RecompressionTarget {
  readonly compression: Compression;
  readonly limits: BatchLimits;
  readonly slices: TimeSlices;
}

/**
 * Compresses a batch with another codec, after `validateBatch` has accepted it. The bytes of its records stay the same.
 *
 * Records that were compressed are checked like uncompressed ones. The result must fit `max.message.bytes`, too. The
 * greatest timestamp in `batch` may be corrected. Nothing else may change `batch` before this resolves.
 */
export async function recompress(batch: Uint8Array, target: RecompressionTarget): Promise<Recompressed> {
  const from = compressionOf(batch, 0);
  const body = batch.subarray(BATCH_HEADER_BYTES);
  try {
    return await withDecompressed({ codec: from, body, slices: target.slices }, async (records) => {
      const isChecked = from === compressionCodecs.none;
      const fault = isChecked
        ? undefined
        : await target.slices.run(validateDecompressed(batch, records, target.limits));
      return fault === undefined ? await compressed(batch, records, target) : { kind: "fault", fault };
    });
  } catch (error) {
    if (!isMalformed(error)) throw error;
    return { kind: "fault", fault: UNREADABLE };
  }
}

async function compressed(
  batch: Uint8Array,
  records: Uint8Array,
  { compression: to, limits }: RecompressionTarget,
): Promise<Recompressed> {
  const body = await compressInThread(to, records);
  const size = BATCH_HEADER_BYTES + body.length;
  if (size > limits.maxBatchBytes) return { kind: "fault", fault: tooLarge(size, limits.maxBatchBytes) };
  const attributes = (attributesOf(batch, 0) & ~attributeBits.compression) | to.codec;
  return { kind: "batch", bytes: withBody(batch, 0, { body, attributes }) };
}
