import { type Lease, leaseOf } from "../../base/slab-pool.ts";
import type { ByteStream } from "../network.ts";
import { lend } from "./lend.ts";

/** Delivers bytes like a plaintext socket: in the reads that the stream's `readPlanner` asks for. */
export class PlannedReads {
  readonly #stream: Pick<ByteStream, "onData" | "readPlanner">;
  #target: Lease | null = null;
  #bytesMax = Number.POSITIVE_INFINITY;

  constructor(stream: Pick<ByteStream, "onData" | "readPlanner">) {
    this.#stream = stream;
  }

  /** May overwrite `bytes`. */
  deliver(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const chunk = at === 0 && bytes.length <= this.#bytesMax ? bytes : bytes.subarray(at, at + this.#bytesMax);
      at += chunk.length;
      if (this.#target === null) lend(chunk, this.#stream.onData);
      else {
        this.#target.bytes.set(chunk);
        this.#stream.onData(this.#target.bytes.subarray(0, chunk.length));
      }
      this.#plan();
    }
  }

  close(): void {
    this.#target?.release();
  }

  #plan(): void {
    const next = this.#stream.readPlanner?.nextRead() ?? Number.POSITIVE_INFINITY;
    this.#target?.release();
    this.#target = typeof next === "number" ? null : leaseOf(next);
    this.#bytesMax = typeof next === "number" ? next : next.length;
  }
}
