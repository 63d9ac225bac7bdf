/** Large enough for two batches of the usual size in one read. */
const RECEIVE_BUFFER = Buffer.allocUnsafeSlow(256 * 1024);
/** TLS delivers each record by itself, and most of a large batch's records are of the largest size (RFC 8446, 5.1). */
const FULL_RECORD = RECEIVE_BUFFER.subarray(0, 16 * 1024);

/**
 * The `onread` option of a socket that reads into the buffer that all sockets share. That is safe because Node calls
 * `onChunk` right after each read. The next read overwrites the chunk, so `onChunk` must copy what it keeps.
 */
export const intoOneBuffer = (onChunk: (chunk: Buffer) => void) => ({
  buffer: RECEIVE_BUFFER,
  callback(countBytes: number): boolean {
    onChunk(countBytes === FULL_RECORD.length ? FULL_RECORD : RECEIVE_BUFFER.subarray(0, countBytes));
    return true;
  },
});
