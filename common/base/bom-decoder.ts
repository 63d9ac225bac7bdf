import { isAscii } from "node:buffer";
import { createRequire } from "node:module";
import type * as Encodings from "@exodus/bytes/encoding-lite.js";

/*
 * Editors on Windows begin files with a byte order mark, and PowerShell writes UTF-16. Nearly all files start with
 * ASCII instead, so the library is loaded for the first one that does not.
 */

const MARK_BYTES_MAX = 3;

const encodings = (): typeof Encodings => createRequire(import.meta.url)("@exodus/bytes/encoding-lite.js");

/** The encoding that the byte order mark names; null without a mark. */
export const markedEncoding = (bytes: Buffer): ReturnType<typeof Encodings.getBOMEncoding> =>
  isAscii(bytes.subarray(0, 1)) ? null : encodings().getBOMEncoding(bytes);

/** The text of a whole file: UTF-8, unless a byte order mark names UTF-16. */
export const decodeText = (bytes: Buffer): string =>
  markedEncoding(bytes) === null ? bytes.toString() : encodings().legacyHookDecode(bytes, "utf-8");

/** Removes the byte order mark of a stream, and converts UTF-16 to UTF-8. All other bytes are passed unchanged. */
export class BomDecoder {
  /** The first bytes, until there are enough to find a mark. Null afterwards. */
  #head: Buffer | null = Buffer.alloc(0);
  #decoder: InstanceType<typeof TextDecoder> | null = null;

  /** The text of `chunk`. It is a view when nothing had to be changed. */
  push(chunk: Buffer): Buffer {
    if (this.#head === null) return this.#decoded(chunk);
    this.#head = this.#head.length === 0 ? chunk : Buffer.concat([this.#head, chunk]);
    return this.#head.length < MARK_BYTES_MAX ? Buffer.alloc(0) : this.#begin();
  }

  /** The rest of the text, at the end of the input. */
  end(): Buffer {
    const rest = this.#head === null ? Buffer.alloc(0) : this.#begin();
    return this.#decoder === null ? rest : Buffer.concat([rest, Buffer.from(this.#decoder.decode())]);
  }

  #begin(): Buffer {
    const head = this.#head ?? Buffer.alloc(0);
    this.#head = null;
    const encoding = markedEncoding(head);
    if (encoding === null) return head;
    if (encoding === "utf-8") return head.subarray(MARK_BYTES_MAX);
    this.#decoder = new TextDecoder(encoding);
    return this.#decoded(head);
  }

  #decoded(chunk: Buffer): Buffer {
    return this.#decoder === null ? chunk : Buffer.from(this.#decoder.decode(chunk, { stream: true }));
  }
}
