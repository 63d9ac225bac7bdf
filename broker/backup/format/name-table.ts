import { getOrCreate } from "#base/maps.ts";

/** Numbers the ids that a stored object repeats, so that it has each of them once. */
export class NameTable {
  readonly names: string[] = [];
  readonly #indexes = new Map<string, number>();

  indexOf(name: string): number {
    return getOrCreate(this.#indexes, name, () => this.names.push(name) - 1);
  }
}
