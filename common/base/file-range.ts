/**
 * Bytes of a file that a stream can send without copying them through the process. A range needs no release, and stays
 * valid when its file is truncated or closed.
 */
export interface FileRange {
  readonly length: number;
  /**
   * For the stream, once: sends as much as the socket with this descriptor accepts without blocking, or nothing if
   * `socket` is null. Returns the remaining bytes, or null if they cannot be read.
   */
  sendTo(socket: number | null): Uint8Array | null;
}

/** A part of a message. */
export type Chunk = Uint8Array | FileRange;

export const isInMemory = (chunk: Chunk): chunk is Uint8Array => ArrayBuffer.isView(chunk);
