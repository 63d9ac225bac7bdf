import type { ReadPlanner } from "../base/slab-receiver.ts";

/** Large enough for two batches of the usual size in one read. */
const RECEIVE_BUFFER: Buffer = Buffer.allocUnsafeSlow(256 * 1024);
/** TLS delivers each record by itself, and most of a large batch's records are of the largest size (RFC 8446, 5.1). */
const FULL_RECORD = RECEIVE_BUFFER.subarray(0, 16 * 1024);

let shortBuffer = FULL_RECORD;
/** Node asks for a socket's buffer when it creates the socket, and directly after each callback. */
let nextBuffer: Uint8Array | undefined = RECEIVE_BUFFER;

/** Node keeps the socket's buffer if this returns undefined, which its types do not allow. */
function takeNextBuffer(): Uint8Array {
  const buffer = nextBuffer;
  nextBuffer = RECEIVE_BUFFER;
  return buffer!;
}

function bufferFor(next: ReturnType<ReadPlanner["nextRead"]>): Uint8Array {
  if (typeof next !== "number") return next ?? RECEIVE_BUFFER;
  if (shortBuffer.length !== next) shortBuffer = RECEIVE_BUFFER.subarray(0, next);
  return shortBuffer;
}

function chunkOf(buffer: Uint8Array, countBytes: number): Uint8Array {
  if (countBytes === buffer.length) return buffer;
  return buffer === RECEIVE_BUFFER && countBytes === FULL_RECORD.length ? FULL_RECORD : buffer.subarray(0, countBytes);
}

/**
 * The `onread` option of a socket that reads into the buffer that all sockets share. That is safe because Node calls
 * `onChunk` right after each read. The next read overwrites the chunk, so `onChunk` must copy what it keeps. `onChunk`
 * returns where that read goes; see ReadPlanner.
 */
export const intoOneBuffer = (onChunk: (chunk: Uint8Array) => ReturnType<ReadPlanner["nextRead"]>) => ({
  buffer: takeNextBuffer,
  callback(countBytes: number, buffer: Uint8Array): boolean {
    const next = bufferFor(onChunk(chunkOf(buffer, countBytes)));
    nextBuffer = next === buffer ? undefined : next;
    return true;
  },
});
