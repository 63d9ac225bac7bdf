import { checkSize, snappyBlockBytes, snappyBlocks } from "./compression.ts";
import { lz4Blocks } from "./lz4-size.ts";
import { MalformedError } from "../malformed.ts";

/*
 * Decoders for large LZ4 and snappy batches, as steps for `TimeSlices.run`. The native libraries return memory that
 * only a full garbage collection frees: three batches of 128 MiB in a row would exceed a default pod's memory limit.
 * These decoders write into one buffer, which the caller can free. They throw MalformedError.
 * Sources: LZ4 block format description; snappy format description.
 */

const STEP_BYTES = 256 * 1024;
/** Up to this length a loop is faster than a call into the runtime. */
const SHORT_BYTES = 64;

class Output {
  /** Only the pages that are written take memory. */
  readonly #bytes: Uint8Array;
  #stepEnd = STEP_BYTES;
  at = 0;

  constructor(maxBytes: number) {
    this.#bytes = Buffer.allocUnsafeSlow(maxBytes);
  }

  get written(): Uint8Array {
    return this.#bytes.subarray(0, this.at);
  }

  /** True once for each STEP_BYTES of output. */
  isStepOver(): boolean {
    if (this.at < this.#stepEnd) return false;
    this.#stepEnd = this.at + STEP_BYTES;
    return true;
  }

  /** A block may have no output at all, so blocks count for the step, too. */
  noteBlock(): void {
    this.#stepEnd -= 256;
  }

  literal(block: Uint8Array, from: number, length: number): void {
    if (from + length > block.length) throw new MalformedError("truncated literal");
    checkSize(this.at + length, this.#bytes.length);
    if (length > SHORT_BYTES) this.#bytes.set(block.subarray(from, from + length), this.at);
    else for (let index = 0; index < length; index++) this.#bytes[this.at + index] = block[from + index]!;
    this.at += length;
  }

  /** Repeats earlier output. The source may overlap what is written. */
  match(distance: number, length: number): void {
    const bytes = this.#bytes;
    const from = this.at - distance;
    const end = this.at + length;
    if (distance === 0 || from < 0) throw new MalformedError(`invalid match distance of ${distance} bytes`);
    checkSize(end, bytes.length);
    if (length <= SHORT_BYTES) for (let at = this.at; at < end; at++) bytes[at] = bytes[at - distance]!;
    else for (let at = this.at; at < end; at += at - from) bytes.copyWithin(at, from, Math.min(at, from + end - at));
    this.at = end;
  }
}

/** The little-endian number in `count` bytes. */
function numberAt(block: Uint8Array, at: number, count: number): number {
  if (at + count > block.length) throw new MalformedError("truncated number");
  let value = 0;
  for (let index = count - 1; index >= 0; index--) value = value * 256 + block[at + index]!;
  return value;
}

/** Does not verify the frame's optional checksums: the batch's CRC covers the same bytes. */
export function* lz4InSteps(frame: Uint8Array, maxBytes: number): Generator<void, Uint8Array> {
  const output = new Output(maxBytes);
  for (const { block, isCompressed } of lz4Blocks(frame)) {
    if (isCompressed) yield* lz4Block(block, output);
    else output.literal(block, 0, block.length);
    output.noteBlock();
    if (output.isStepOver()) yield;
  }
  return output.written;
}

function* lz4Block(block: Uint8Array, output: Output): Generator<void, void> {
  let at = 0;
  const extended = (nibble: number): number => {
    let length = nibble;
    for (let more = nibble === 15 ? 255 : 0; more === 255; length += more) more = numberAt(block, at++, 1);
    return length;
  };
  while (at < block.length) {
    const token = block[at++]!;
    const literals = extended(token >> 4);
    output.literal(block, at, literals);
    at += literals;
    if (at === block.length) return;
    const distance = numberAt(block, at, 2);
    at += 2;
    output.match(distance, extended(token & 15) + 4);
    if (output.isStepOver()) yield;
  }
}

export function* snappyInSteps(body: Uint8Array, maxBytes: number): Generator<void, Uint8Array> {
  const output = new Output(maxBytes);
  for (const block of snappyBlocks(body, maxBytes)) {
    const end = output.at + snappyBlockBytes(block);
    let at = block.findIndex((byte) => byte < 128) + 1;
    while (at < block.length) {
      at = snappyElement(block, at, output);
      if (output.isStepOver()) yield;
    }
    if (output.at !== end) throw new MalformedError("snappy block does not have its declared size");
    output.noteBlock();
    if (output.isStepOver()) yield;
  }
  return output.written;
}

/** Decodes the literal or copy at `at`, and returns where the next one starts. */
function snappyElement(block: Uint8Array, at: number, output: Output): number {
  const tag = block[at]!;
  const kind = tag & 3;
  const high = tag >> 2;
  if (kind === 0) {
    const lengthBytes = Math.max(0, high - 59);
    const length = (lengthBytes === 0 ? high : numberAt(block, at + 1, lengthBytes)) + 1;
    output.literal(block, at + 1 + lengthBytes, length);
    return at + 1 + lengthBytes + length;
  }
  const distanceBytes = kind === 3 ? 4 : kind;
  const distance = numberAt(block, at + 1, distanceBytes);
  if (kind === 1) output.match((high >> 3) * 256 + distance, (high & 7) + 4);
  else output.match(distance, high + 1);
  return at + 1 + distanceBytes;
}
