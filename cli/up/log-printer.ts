import type { Writable } from "node:stream";
import { readAt, sizeOf } from "../local/files.ts";

const CHUNK_BYTES = 256 * 1024;
const NEWLINE = 10;

/**
 * Copies new lines of log files to a stream. The processes keep writing to files, not to pipes: they must outlive the
 * supervisor, and a slow reader of the stream must not block a broker.
 */
export class LogPrinter {
  readonly #output: Writable;
  /** The first unprinted byte of each file. */
  readonly #positions = new Map<string, number>();

  constructor(output: Writable) {
    this.#output = output;
  }

  /** Skips the lines that the file already has. */
  follow(file: string): void {
    this.#positions.set(file, sizeOf(file));
  }

  print(): void {
    for (const [file, position] of this.#positions) {
      // `boundLog` has moved the content to another file.
      const isRotated = sizeOf(file) < position;
      if (isRotated) this.#printFrom(`${file}.1`, position);
      this.#positions.set(file, this.#printFrom(file, isRotated ? 0 : position));
    }
  }

  /** Prints whole lines only, so that those of two processes do not mix. @returns the next position. */
  #printFrom(file: string, start: number): number {
    const end = sizeOf(file);
    let position = start;
    while (position < end && this.#output.writableLength < CHUNK_BYTES) {
      const chunk = readAt(file, { position, length: Math.min(CHUNK_BYTES, end - position) });
      const length = chunk.lastIndexOf(NEWLINE) + 1 || (chunk.length === CHUNK_BYTES ? CHUNK_BYTES : 0);
      if (length === 0) break;
      this.#output.write(chunk.subarray(0, length));
      position += length;
    }
    return position;
  }
}
