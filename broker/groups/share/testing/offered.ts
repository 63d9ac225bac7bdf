import type { Offset } from "#base/ids.ts";
import type { OfferedBatches } from "../delivery/acquisition-state.ts";

/** Batches as a test names them: first and last offset of each. What lies between them is nothing for the group. */
export class Offered implements OfferedBatches {
  first = 0 as Offset;
  last = 0 as Offset;
  end: Offset;
  readonly #batches: readonly (readonly [number, number])[];
  readonly #readEnd: Offset;
  #next = 0;

  constructor(from: number, batches: readonly (readonly [number, number])[], readEnd?: number) {
    this.end = from as Offset;
    this.#batches = batches;
    this.#readEnd = (readEnd ?? (batches.at(-1)?.[1] ?? from - 1) + 1) as Offset;
  }

  next(): boolean {
    const batch = this.#batches[this.#next++];
    if (batch === undefined) {
      this.end = this.#readEnd;
      return false;
    }
    [this.first, this.last] = batch as [Offset, Offset];
    this.end = (this.last + 1) as Offset;
    return true;
  }
}
