import { promisify } from "node:util";
import zlib from "node:zlib";
import type { TimeSlices } from "../../base/time-slices.ts";
import { Semaphore } from "../../base/semaphore.ts";
import {
  asMalformed,
  checkSize,
  isOverLimit,
  lz4,
  MAX_DECOMPRESSED_BYTES,
  noCodec,
  snappy,
  snappyBlocks,
  xerialFrame,
} from "./compression.ts";
import { lz4FrameBytes } from "./lz4-size.ts";
import { compressionCodecs } from "./record-batch.ts";
import { lz4InSteps, snappyInSteps } from "./stepwise-decompression.ts";

/*
 * Compression in the threads of libuv and of the native libraries. gzip takes some 30 ms for a megabyte: in the event
 * loop, thousands of requests would wait for it.
 */

const gzip = promisify<Uint8Array, zlib.ZlibOptions, Uint8Array>(zlib.gzip);
const gunzip = promisify<Uint8Array, zlib.ZlibOptions, Uint8Array>(zlib.gunzip);
const zstd = promisify<Uint8Array, zlib.ZstdOptions, Uint8Array>(zlib.zstdCompress);
const unzstd = promisify<Uint8Array, zlib.ZstdOptions, Uint8Array>(zlib.zstdDecompress);
/** The block size of Kafka's producers. */
const SNAPPY_BLOCK_BYTES = 32 * 1024;

export interface Compression {
  /** A number of `compressionCodecs`. */
  readonly codec: number;
  /** For gzip and zstd. */
  readonly level?: number;
}

/** Nearly every batch decompresses to less. */
const ORDINARY_BYTES_MAX = 8 * 1024 * 1024;
// These bound the process's memory for decompressed batches, so all callers share them.
const ordinaryBatches = new Semaphore(2);
const largeBatches = new Semaphore(1);

const stepwise = new Map<number, typeof lz4InSteps>([
  [compressionCodecs.lz4, lz4InSteps],
  [compressionCodecs.snappy, snappyInSteps],
]);

interface Compressed {
  readonly codec: number;
  readonly body: Uint8Array;
  readonly slices: Pick<TimeSlices, "run">;
  /** More than 8 MiB. Default: 128 MiB. */
  readonly maxBytes?: number;
}

/**
 * Decompresses `body` without blocking and lends the records to `use`, which must not keep a view on them. Only one
 * batch above 8 MiB is in memory at a time, and smaller ones do not wait for it. Rejects with MalformedError.
 */
export async function withDecompressed<Result>(
  { codec, body, slices, maxBytes = MAX_DECOMPRESSED_BYTES }: Compressed,
  use: (records: Uint8Array) => Result | Promise<Result>,
): Promise<Result> {
  const isPlain = codec === compressionCodecs.none;
  try {
    if (isPlain || body.length <= ORDINARY_BYTES_MAX) {
      return await ordinaryBatches.pass(async () => use(await decompressInThread(codec, body, ORDINARY_BYTES_MAX)));
    }
  } catch (error) {
    if (!isOverLimit(error)) throw error;
  }
  return largeBatches.pass(async () => {
    const inSteps = stepwise.get(codec)?.(body, maxBytes);
    const records = await (inSteps === undefined ? decompressInThread(codec, body, maxBytes) : slices.run(inSteps));
    try {
      return await use(records);
    } finally {
      // The garbage collector would free it only after the next large batch has been decompressed beside it.
      if (records.buffer.byteLength > ORDINARY_BYTES_MAX) (records.buffer as ArrayBuffer).transfer(0);
    }
  });
}

/** zlib joins its output chunks by a copy. With one chunk, only the pages that are written take memory. */
const zlibLimit = (maxBytes: number): { maxOutputLength: number; chunkSize: number } => ({
  maxOutputLength: maxBytes,
  chunkSize: maxBytes > ORDINARY_BYTES_MAX ? maxBytes + 1 : 256 * 1024,
});

/** Does the same as `decompress`. Rejects with MalformedError. */
export async function decompressInThread(
  codec: number,
  body: Uint8Array,
  maxBytes = MAX_DECOMPRESSED_BYTES,
): Promise<Uint8Array> {
  try {
    switch (codec) {
      case compressionCodecs.none:
        return body;
      case compressionCodecs.gzip:
        return await gunzip(body, zlibLimit(maxBytes));
      case compressionCodecs.snappy:
        return await openSnappy(body, maxBytes);
      case compressionCodecs.lz4:
        checkSize(lz4FrameBytes(body), maxBytes);
        return await lz4().decompressFrame(body);
      case compressionCodecs.zstd:
        return await unzstd(body, zlibLimit(maxBytes));
      default:
        throw noCodec(codec);
    }
  } catch (error) {
    throw asMalformed(error);
  }
}

/** Compresses records as Kafka stores them. */
export async function compressInThread({ codec, level }: Compression, body: Uint8Array): Promise<Uint8Array> {
  switch (codec) {
    case compressionCodecs.none:
      return body;
    case compressionCodecs.gzip:
      return await gzip(body, level === undefined ? {} : { level });
    case compressionCodecs.snappy:
      return await packSnappy(body);
    case compressionCodecs.lz4:
      return await lz4().compressFrame(body);
    case compressionCodecs.zstd:
      return await zstd(
        body,
        level === undefined ? {} : { params: { [zlib.constants.ZSTD_c_compressionLevel]: level } },
      );
    default:
      throw noCodec(codec);
  }
}

async function openSnappy(body: Uint8Array, maxBytes: number): Promise<Uint8Array> {
  const opened: Uint8Array[] = [];
  for (const block of snappyBlocks(body, maxBytes)) opened.push((await snappy().uncompress(block)) as Buffer);
  return opened.length === 1 ? opened[0]! : Buffer.concat(opened);
}

async function packSnappy(body: Uint8Array): Promise<Uint8Array> {
  const blocks: Uint8Array[] = [];
  for (let at = 0; at < body.length; at += SNAPPY_BLOCK_BYTES) {
    blocks.push(await snappy().compress(body.subarray(at, at + SNAPPY_BLOCK_BYTES)));
  }
  return xerialFrame(blocks);
}
