import type { TopicId } from "#base/ids.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { Released } from "../../remote/format/manifest.ts";
import type { RemoteHost } from "../../remote/remote-host.ts";

const DELETE_KEYS_MAX = 1000;
/** A deletion waits for this further fraction of the delay, so that one request deletes many objects. */
const GATHER_FRACTION = 0.1;

export interface Owner {
  readonly topicId: TopicId;
  readonly generation: string;
}

export interface GarbageQueueOptions extends RemoteHost {
  readonly store: ObjectStore;
  unneeded(objects: readonly Released[]): Promise<string[]>;
}

/**
 * The objects that confirmed manifests have left behind. No later leader needs them, so they are deleted even if this
 * broker no longer leads. After a crash, the next leader's sweep finds them again.
 */
export class GarbageQueue {
  readonly #options: GarbageQueueOptions;
  /** By key, oldest first. */
  readonly #queued = new Map<
    string,
    { readonly owner: Owner; readonly sinceMs: number; readonly isAbandoned: boolean }
  >();

  constructor(options: GarbageQueueOptions) {
    this.#options = options;
  }

  add(owner: Owner, keys: readonly string[], { isAbandoned }: { isAbandoned: boolean } = { isAbandoned: false }): void {
    const entry = { owner, isAbandoned, sinceMs: this.#options.clock.monotonic() };
    for (const key of keys) if (!this.#queued.has(key)) this.#queued.set(key, entry);
  }

  remove(keys: Iterable<string>): void {
    for (const key of keys) this.#queued.delete(key);
  }

  has(key: string): boolean {
    return this.#queued.has(key);
  }

  get isDue(): boolean {
    const { value: oldest } = this.#queued.values().next();
    const waitMs = this.#options.config().remoteDeleteDelayMs * (1 + GATHER_FRACTION);
    return oldest !== undefined && this.#options.clock.monotonic() - oldest.sinceMs >= waitMs;
  }

  /** Deletes one batch of the objects whose delay has passed. Rejects with ObjectStoreError. */
  async deleteDue(): Promise<void> {
    const { clock, store, cluster, config, unneeded } = this.#options;
    // Once the topic has left the generation, its objects are inherited or purged.
    const isOwned = ({ topicId, generation }: Owner): boolean =>
      cluster.topic(topicId)?.tiering?.generation === generation;
    const dueSinceMs = clock.monotonic() - config().remoteDeleteDelayMs;
    const due: Released[] = [];
    for (const [key, { owner, sinceMs, isAbandoned }] of this.#queued) {
      if (sinceMs > dueSinceMs || due.length === DELETE_KEYS_MAX) break;
      if (isOwned(owner)) due.push({ key, isAbandoned });
      else this.#queued.delete(key);
    }
    // Meanwhile a rebuilt manifest may take an object back, or the topic may leave the generation.
    const deleted = (await unneeded(due)).filter((key) => {
      const entry = this.#queued.get(key);
      return entry !== undefined && isOwned(entry.owner);
    });
    if (deleted.length > 0) await store.delete(deleted);
    for (const { key } of due) this.#queued.delete(key);
  }
}
