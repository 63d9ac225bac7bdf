import { createRequire } from "node:module";
import { gunzipSync, gzipSync, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import type * as Lz4 from "lz4-napi";
import type * as Snappy from "snappy";
import { lz4FrameBytes } from "./lz4-size.ts";
import { isMalformed, MalformedError } from "../malformed.ts";
import { compressionCodecs } from "./record-batch.ts";

// Both libraries are native and take some 12 MB together. They are loaded for the first batch that needs them: most
// brokers never open one.
const require = createRequire(import.meta.url);
export const lz4 = (): typeof Lz4 => require("lz4-napi") as typeof Lz4;
export const snappy = (): typeof Snappy => require("snappy") as typeof Snappy;

/** A batch that decompresses to more is refused, so that a small request cannot fill the heap. */
export const MAX_DECOMPRESSED_BYTES = 128 * 1024 * 1024;
/** The event loop decompresses or walks at most this much of a batch in one step: a few milliseconds. */
export const INLINE_BYTES_MAX = 2 * 1024 * 1024;
/** Writers of xerial's format use blocks of 1 KiB or more. Smaller blocks count as this size, as each costs a call. */
const XERIAL_BLOCK_BYTES_MIN = 256;
/** The format of Java's xerial library: a magic number, two versions, then snappy blocks, each behind its length. */
const XERIAL_MAGIC = Uint8Array.of(0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0);
const XERIAL_HEADER_BYTES = 16;
const XERIAL_VERSION = 1;

/**
 * Decompresses the records of a batch. `codec` is a number of `compressionCodecs`; `none` returns `body` itself.
 * @throws MalformedError when the bytes are invalid, or decompress to more than `maxBytes`.
 */
export function decompress(codec: number, body: Uint8Array, maxBytes = MAX_DECOMPRESSED_BYTES): Uint8Array {
  try {
    switch (codec) {
      case compressionCodecs.none:
        return body;
      case compressionCodecs.gzip:
        return gunzipSync(body, { maxOutputLength: maxBytes });
      case compressionCodecs.snappy:
        return openSnappy(body, maxBytes);
      case compressionCodecs.lz4:
        checkSize(lz4FrameBytes(body), maxBytes);
        return lz4().decompressFrameSync(asBuffer(body));
      case compressionCodecs.zstd:
        return zstdDecompressSync(body, { maxOutputLength: maxBytes });
      default:
        throw noCodec(codec);
    }
  } catch (error) {
    throw asMalformed(error);
  }
}

/** Compresses records in the way of Kafka's clients. `codec` is a number of `compressionCodecs`. */
export function compress(codec: number, body: Uint8Array): Uint8Array {
  switch (codec) {
    case compressionCodecs.none:
      return body;
    case compressionCodecs.gzip:
      return gzipSync(body);
    case compressionCodecs.snappy:
      return snappy().compressSync(body);
    case compressionCodecs.lz4:
      return lz4().compressFrameSync(asBuffer(body));
    case compressionCodecs.zstd:
      return zstdCompressSync(body);
    default:
      throw noCodec(codec);
  }
}

export const noCodec = (codec: number): MalformedError => new MalformedError(`unknown compression codec ${codec}`);

/** Turns any error of a decompressor into a MalformedError. */
export function asMalformed(error: unknown): Error {
  if (isMalformed(error)) return error as Error;
  const what = `cannot decompress records: ${Error.isError(error) ? error.message : "unknown reason"}`;
  return (error as NodeJS.ErrnoException | null)?.code === "ERR_BUFFER_TOO_LARGE"
    ? new OverLimitError(what)
    : new MalformedError(what);
}

/** The records may be valid, but decompress to more than the caller allowed. */
class OverLimitError extends MalformedError {}

export const isOverLimit = (error: unknown): boolean => error instanceof OverLimitError;

/**
 * Like `decompress`, but returns null when that is too much work for the event loop.
 * @throws MalformedError
 */
export function decompressInline(codec: number, body: Uint8Array): Uint8Array | null {
  if (body.length > INLINE_BYTES_MAX) return null;
  try {
    return decompress(codec, body, INLINE_BYTES_MAX);
  } catch (error) {
    if (isOverLimit(error)) return null;
    throw error;
  }
}

function openSnappy(body: Uint8Array, maxBytes: number): Uint8Array {
  const opened = Array.from(snappyBlocks(body, maxBytes), (block) => snappy().uncompressSync(block) as Buffer);
  return opened.length === 1 ? opened[0]! : Buffer.concat(opened);
}

/**
 * The snappy blocks of `body`: those of xerial's format, or a single one. Together they decompress to `maxBytes` at
 * most.
 */
export function* snappyBlocks(body: Uint8Array, maxBytes: number): Generator<Uint8Array> {
  if (!XERIAL_MAGIC.every((byte, index) => body[index] === byte)) {
    checkSize(snappyBlockBytes(body), maxBytes);
    yield body;
    return;
  }
  const view = asBuffer(body);
  let left = maxBytes;
  let at = XERIAL_HEADER_BYTES;
  while (at < view.length) {
    if (view.length - at < 4) throw new MalformedError("truncated snappy block");
    const length = view.readUInt32BE(at);
    if (length > view.length - at - 4) throw new MalformedError(`truncated snappy block of ${length} bytes`);
    const block = view.subarray(at + 4, at + 4 + length);
    const openedBytes = snappyBlockBytes(block);
    checkSize(openedBytes, left);
    left -= Math.max(openedBytes, XERIAL_BLOCK_BYTES_MIN);
    yield block;
    at += 4 + length;
  }
}

/** Puts snappy blocks into the format of Java's xerial library, which Kafka uses. */
export function xerialFrame(blocks: readonly Uint8Array[]): Uint8Array {
  const header = Buffer.alloc(XERIAL_HEADER_BYTES);
  header.set(XERIAL_MAGIC);
  header.writeUInt32BE(XERIAL_VERSION, XERIAL_MAGIC.length);
  header.writeUInt32BE(XERIAL_VERSION, XERIAL_MAGIC.length + 4);
  const parts = blocks.flatMap((block) => {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(block.length);
    return [length, block];
  });
  return Buffer.concat([header, ...parts]);
}

/** The size to which a snappy block decompresses. It stands at the block's start, as uvarint. */
export function snappyBlockBytes(block: Uint8Array): number {
  let size = 0;
  for (let index = 0; index < 5; index++) {
    const byte = block[index] ?? 255;
    size += (byte & 127) * 2 ** (7 * index);
    if (byte < 128) return size;
  }
  throw new MalformedError("snappy block without a size");
}

export function checkSize(opened: number, maxBytes: number): void {
  if (opened > maxBytes) throw new OverLimitError(`records decompress to ${opened} bytes; the limit is ${maxBytes}`);
}

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
