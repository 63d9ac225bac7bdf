import { MalformedError } from "../malformed.ts";

const MAGIC = 0x184d2204;
const FLAG_BLOCK_CHECKSUM = 0x10;
const FLAG_CONTENT_SIZE = 0x08;
const FLAG_DICTIONARY = 0x01;
const UNCOMPRESSED_BIT = 0x8000_0000;
const LEAST_MATCH_BYTES = 4;

/**
 * The size to which an LZ4 frame decompresses. The frame need not state it, and the decompressor allocates memory
 * without a limit, so this goes through the blocks and counts. Source: LZ4 frame format 1.6 and block format.
 * @throws MalformedError when the bytes are no LZ4 frame.
 */
export function lz4FrameBytes(frame: Uint8Array): number {
  let opened = 0;
  for (const { block, isCompressed } of lz4Blocks(frame)) opened += isCompressed ? blockBytes(block) : block.length;
  return opened;
}

/** @throws MalformedError */
export function* lz4Blocks(frame: Uint8Array): Generator<{ block: Uint8Array; isCompressed: boolean }> {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.length);
  if (frame.length < 7 || view.getUint32(0, true) !== MAGIC) throw new MalformedError("not an LZ4 frame");
  const flags = frame[4]!;
  const checksumBytes = (flags & FLAG_BLOCK_CHECKSUM) === 0 ? 0 : 4;
  let at = 7 + ((flags & FLAG_CONTENT_SIZE) === 0 ? 0 : 8) + ((flags & FLAG_DICTIONARY) === 0 ? 0 : 4);
  while (at + 4 <= frame.length) {
    const header = view.getUint32(at, true);
    if (header === 0) return;
    const size = header % UNCOMPRESSED_BIT;
    const from = at + 4;
    if (size > frame.length - from) throw new MalformedError(`truncated LZ4 block of ${size} bytes`);
    yield { block: frame.subarray(from, from + size), isCompressed: header < UNCOMPRESSED_BIT };
    at = from + size + checksumBytes;
  }
  throw new MalformedError("LZ4 frame without an end mark");
}

/** The size to which a block decompresses: the lengths of all literals and matches. */
function blockBytes(bytes: Uint8Array): number {
  const end = bytes.length;
  let at = 0;
  let opened = 0;
  while (at < end) {
    const token = bytes[at++]!;
    let literals = token >> 4;
    if (literals === 15) {
      let more = 255;
      while (more === 255 && at < end) literals += more = bytes[at++]!;
    }
    at += literals;
    opened += literals;
    if (at >= end) break;
    at += 2;
    let match = (token & 15) + LEAST_MATCH_BYTES;
    if ((token & 15) === 15) {
      let more = 255;
      while (more === 255 && at < end) match += more = bytes[at++]!;
    }
    opened += match;
  }
  return opened;
}
