import { inPieces } from "#base/json-pieces.ts";

const encoder = new TextEncoder();

/** Text that goes to many brokers. Each piece is encoded once, when the fastest of them is ready for it. */
export class SharedText implements Iterable<Uint8Array> {
  readonly #source: Iterator<string>;
  readonly #chunks: Uint8Array[] = [];

  constructor(texts: Iterable<string>) {
    this.#source = inPieces(texts);
  }

  *[Symbol.iterator](): Generator<Uint8Array> {
    for (let at = 0; ; at++) {
      if (at === this.#chunks.length) {
        const next = this.#source.next();
        if (next.done === true) return;
        this.#chunks.push(encoder.encode(next.value));
      }
      yield this.#chunks[at]!;
    }
  }
}
