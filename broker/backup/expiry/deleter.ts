import type { ObjectStore } from "#ports/object-store.ts";

const DELETE_KEYS_MAX = 1000;

/** Deletes objects in the order in which they are added, with as few requests as possible. */
export class Deleter {
  count = 0;
  readonly #store: ObjectStore;
  #keys: string[] = [];

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  async add(key: string): Promise<void> {
    if (this.#keys.push(key) === DELETE_KEYS_MAX) await this.flush();
  }

  async flush(): Promise<void> {
    const keys = this.#keys;
    if (keys.length === 0) return;
    this.#keys = [];
    await this.#store.delete(keys);
    this.count += keys.length;
  }
}
