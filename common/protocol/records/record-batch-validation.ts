import type { KafkaErrorCode } from "../../base/error-codes.ts";
import { kafkaErrors } from "../../base/error-codes.ts";
import type { TimestampMs } from "../../base/ids.ts";
import { runAtOnce, type TimeSlices } from "../../base/time-slices.ts";
import { decompressInline, INLINE_BYTES_MAX } from "./compression.ts";
import { withDecompressed } from "./compression-in-threads.ts";
import { isMalformed } from "../malformed.ts";
import {
  attributeBits,
  attributesOf,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC_END,
  baseOffsetOf,
  baseSequenceOf,
  baseTimestampOf,
  compressionCodecs,
  compressionOf,
  hasValidCrc,
  isMaxTimestampWrong,
  lastOffsetDeltaOf,
  MAGIC_V2,
  magicOf,
  maxTimestampOf,
  producerIdOf,
  recordsCountOf,
  sizeBytesOf,
  stampMaxTimestamp,
} from "./record-batch.ts";
import { RecordWalk } from "./record-walk.ts";

/** A topic's requirements for produced batches. */
export interface BatchLimits {
  /** Largest batch, header included (`max.message.bytes`). */
  readonly maxBatchBytes: number;
  /** Every record needs a key (`cleanup.policy=compact`). */
  readonly requiresKeys: boolean;
  /** If set, only tombstones are accepted, and any other record has this fault. It needs `requiresKeys`. */
  readonly valueFault?: BatchFault | undefined;
  /** Largest decompressed record (`max.decompressed.message.bytes`). Undefined when there is no limit. */
  readonly recordBytesMax?: number | undefined;
  /** Timestamps of records must lie within [timestampMin, timestampMax], milliseconds since 1970. */
  readonly timestampMin: number;
  readonly timestampMax: number;
  /** The range is checked for each record of a compressed batch too, not only for the batch's header. */
  readonly checksEachTimestamp?: boolean;
}

/** Why a batch is rejected. */
export interface BatchFault {
  readonly code: KafkaErrorCode;
  readonly message: string;
  /** The invalid records (KIP-467). Omitted when the batch itself is invalid. */
  readonly records?: readonly RecordFault[];
}

export interface RecordFault {
  readonly index: number;
  readonly message: string;
}

/** The timestamp of records without one. */
const NO_TIMESTAMP = -1;

/** A response lists at most this many invalid records. Otherwise it could be far larger than the request. */
export const NAMED_MAX = 10_000;
const STEP_RECORDS = 4096;

/** The batch's header is valid. Its records are expensive to check, so the caller must schedule that check. */
export const UNCHECKED = Symbol("unchecked");
type Verdict = BatchFault | undefined | typeof UNCHECKED;

const { INVALID_TIMESTAMP } = kafkaErrors;

const fault = (code: KafkaErrorCode, message: string): BatchFault => ({ code, message });

/**
 * Checks a producer's batch, which must fill `bytes` exactly: size, magic, CRC, header and records. Returns undefined
 * when it is valid. Source: the rules of Kafka 4 for batches of clients; KIP-98.
 *
 * Uncompressed records are checked in place, without an object for each. Compressed records are decompressed only when
 * `limits` concern each record, or when a timestamp in the header is implausible or out of range: decompression would
 * cost more than everything else. If the records show that the max timestamp is wrong, it is corrected. Records that
 * must be decompressed, or exceed 2 MiB, are UNCHECKED: see `validateInline`.
 */
export function validateBatch(bytes: Uint8Array, limits: BatchLimits): Verdict {
  return checkFrame(bytes, limits) ?? checkHeader(bytes) ?? checkRecords(bytes, limits);
}

function checkFrame(bytes: Uint8Array, { maxBatchBytes }: BatchLimits): BatchFault | undefined {
  if (bytes.length < BATCH_MAGIC_END) {
    return bytes.length === 0
      ? fault(kafkaErrors.INVALID_RECORD, "a produce request must contain one record batch for each partition")
      : fault(kafkaErrors.CORRUPT_MESSAGE, `record batch of ${bytes.length} bytes is too short`);
  }
  const magic = magicOf(bytes, 0);
  if (magic !== MAGIC_V2)
    return fault(kafkaErrors.INVALID_RECORD, `unsupported magic ${magic}; only record batches v2 are accepted`);
  const size = sizeBytesOf(bytes, 0);
  if (size < BATCH_HEADER_BYTES || size > bytes.length) {
    return fault(kafkaErrors.CORRUPT_MESSAGE, `record batch declares ${size} bytes, but ${bytes.length} are present`);
  }
  if (size < bytes.length) return fault(kafkaErrors.INVALID_RECORD, "more than one record batch for one partition");
  if (size > maxBatchBytes) return tooLarge(size, maxBatchBytes);
  return hasValidCrc(bytes, 0) ? undefined : fault(kafkaErrors.CORRUPT_MESSAGE, "record batch with a wrong CRC");
}

/** The fault of a batch that is larger than `max.message.bytes`. */
export const tooLarge = (size: number, most: number): BatchFault =>
  fault(kafkaErrors.MESSAGE_TOO_LARGE, `record batch of ${size} bytes exceeds the limit of ${most} bytes`);

function checkHeader(bytes: Uint8Array): BatchFault | undefined {
  const attributes = attributesOf(bytes, 0);
  const count = recordsCountOf(bytes, 0);
  const delta = lastOffsetDeltaOf(bytes, 0);
  const baseOffset = baseOffsetOf(bytes, 0);
  const hasProducer = producerIdOf(bytes, 0) >= 0;
  if ((attributes & attributeBits.compression) > compressionCodecs.zstd) {
    return fault(kafkaErrors.UNSUPPORTED_COMPRESSION_TYPE, "unknown compression codec");
  }
  if ((attributes & attributeBits.control) !== 0) return invalid("clients are not allowed to write control batches");
  if (baseOffset !== 0) return invalid(`the base offset of a produced batch must be 0, but is ${baseOffset}`);
  if (count <= 0 || count !== delta + 1)
    return invalid(`record count ${count} does not match last offset delta ${delta}`);
  if (hasProducer && baseSequenceOf(bytes, 0) < 0)
    return invalid("a batch with a producer id must have a sequence number");
  if (!hasProducer && (attributes & attributeBits.transactional) !== 0) {
    return invalid("a transactional batch must have a producer id");
  }
  if ((attributes & attributeBits.logAppendTime) !== 0) {
    return fault(INVALID_TIMESTAMP, "the timestamp type of a produced batch must be CreateTime, not LogAppendTime");
  }
  return undefined;
}

/** The fault of a batch that cannot be decompressed. */
export const UNREADABLE = fault(kafkaErrors.CORRUPT_MESSAGE, "the records cannot be decompressed");

const invalid = (message: string): BatchFault => fault(kafkaErrors.INVALID_RECORD, message);

function checkRecords(bytes: Uint8Array, limits: BatchLimits): Verdict {
  if (compressionOf(bytes, 0) !== compressionCodecs.none) return mustDecompress(bytes, limits) ? UNCHECKED : undefined;
  if (bytes.length > INLINE_BYTES_MAX) return UNCHECKED;
  return checkAtOnce(bytes, new RecordWalk(bytes, BATCH_HEADER_BYTES, bytes.length), limits);
}

function mustDecompress(bytes: Uint8Array, limits: BatchLimits): boolean {
  if (limits.requiresKeys || limits.recordBytesMax !== undefined || limits.checksEachTimestamp === true) return true;
  const greatest = maxTimestampOf(bytes, 0);
  if (greatest === NO_TIMESTAMP || isMaxTimestampWrong(bytes, 0)) return true;
  return !isAllowed(baseTimestampOf(bytes, 0), limits) || !isAllowed(greatest, limits);
}

/**
 * Checks UNCHECKED records on the event loop, if that takes only a few milliseconds. Larger batches stay UNCHECKED: see
 * `validateInThread`.
 */
export function validateInline(bytes: Uint8Array, limits: BatchLimits): Verdict {
  try {
    const body = decompressInline(compressionOf(bytes, 0), bytes.subarray(BATCH_HEADER_BYTES));
    return body === null ? UNCHECKED : checkAtOnce(bytes, new RecordWalk(body, 0, body.length), limits);
  } catch (error) {
    if (isMalformed(error)) return UNREADABLE;
    throw error;
  }
}

/** Checks UNCHECKED records of any size without blocking the event loop. `bytes` must not change meanwhile. */
export async function validateInThread(
  bytes: Uint8Array,
  limits: BatchLimits,
  slices: TimeSlices,
): Promise<BatchFault | undefined> {
  try {
    const batch = { codec: compressionOf(bytes, 0), body: bytes.subarray(BATCH_HEADER_BYTES), slices };
    return await withDecompressed(batch, (body) => slices.run(validateDecompressed(bytes, body, limits)));
  } catch (error) {
    if (isMalformed(error)) return UNREADABLE;
    throw error;
  }
}

const KEYLESS = "a record for a compacted topic must have a key";
/** Some records may be invalid; a second pass finds them. */
const UNNAMED = Symbol("unnamed");

/** Checks the records of a compressed batch, after they were decompressed to `body`. Steps for `TimeSlices.run`. */
export function* validateDecompressed(
  bytes: Uint8Array,
  body: Uint8Array,
  limits: BatchLimits,
): Generator<void, BatchFault | undefined> {
  const walk = new RecordWalk(body, 0, body.length);
  const wrong = yield* walk.runInSteps(recordsCountOf(bytes, 0));
  const verdict = checkWalked(bytes, { walk, wrong }, limits);
  return verdict === UNNAMED ? yield* recordFaults(bytes, walk.again(), limits) : verdict;
}

function checkAtOnce(bytes: Uint8Array, walk: RecordWalk, limits: BatchLimits): BatchFault | undefined {
  const wrong = walk.run(recordsCountOf(bytes, 0));
  const verdict = checkWalked(bytes, { walk, wrong }, limits);
  return verdict === UNNAMED ? runAtOnce(recordFaults(bytes, walk.again(), limits)) : verdict;
}

function checkWalked(
  bytes: Uint8Array,
  { walk, wrong }: { walk: RecordWalk; wrong: string | undefined },
  limits: BatchLimits,
): BatchFault | undefined | typeof UNNAMED {
  if (wrong !== undefined) return { ...invalid(wrong), records: [{ index: walk.index, message: wrong }] };
  if (limits.valueFault !== undefined && walk.hasValues) return limits.valueFault;
  if (walk.lengthMax > (limits.recordBytesMax ?? Number.POSITIVE_INFINITY) && compressionOf(bytes, 0) !== 0) {
    return invalid(
      `record of ${walk.lengthMax} bytes after decompression exceeds the limit of ${limits.recordBytesMax} bytes`,
    );
  }
  const base = baseTimestampOf(bytes, 0);
  const greatest = base + walk.timestampDeltaMax;
  if (Number.isSafeInteger(greatest) && greatest !== maxTimestampOf(bytes, 0)) {
    stampMaxTimestamp(bytes, 0, greatest as TimestampMs);
  }
  const least = base + walk.timestampDeltaMin;
  // A record without a timestamp is valid, but hides how early the others are.
  const isTimely = isAllowed(greatest, limits) && (least === greatest || least >= limits.timestampMin);
  return isTimely && !(limits.requiresKeys && walk.keylessIndex >= 0) ? undefined : UNNAMED;
}

/** Finds the invalid records of a batch. As in Kafka, a missing key skips the check of the timestamp. */
function* recordFaults(
  bytes: Uint8Array,
  walk: RecordWalk,
  limits: BatchLimits,
): Generator<void, BatchFault | undefined> {
  const base = baseTimestampOf(bytes, 0);
  const count = recordsCountOf(bytes, 0);
  const faults: RecordFault[] = [];
  for (let index = 0; index < count && faults.length < NAMED_MAX; index++) {
    if (index % STEP_RECORDS === 0) yield;
    walk.step(index);
    if (limits.requiresKeys && walk.keylessIndex >= 0) {
      faults.push({ index, message: KEYLESS });
      continue;
    }
    const timestamp = base + walk.timestampDeltaMax;
    if (!isAllowed(timestamp, limits)) faults.push({ index, message: outOfRange(timestamp, limits) });
  }
  if (faults.length === 0) return undefined;
  const first = faults.find(({ message }) => message !== KEYLESS);
  return { ...(first === undefined ? invalid(KEYLESS) : fault(INVALID_TIMESTAMP, first.message)), records: faults };
}

const isAllowed = (timestamp: number, { timestampMin, timestampMax }: BatchLimits): boolean =>
  timestamp === NO_TIMESTAMP || (timestamp >= timestampMin && timestamp <= timestampMax);

const outOfRange = (timestamp: number, { timestampMin, timestampMax }: BatchLimits): string =>
  `timestamp ${timestamp} is outside the allowed range ${timestampMin} to ${timestampMax}`;
