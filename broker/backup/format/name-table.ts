/** Numbers the ids that a stored object repeats, so that it has each of them once. */
export class NameTable {
  readonly names: string[] = [];
  readonly #indexes = new Map<string, number>();

  indexOf(name: string): number {
    return this.#indexes.getOrInsertComputed(name, () => this.names.push(name) - 1);
  }
}
