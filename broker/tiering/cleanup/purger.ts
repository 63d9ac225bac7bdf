import type { TopicId } from "#base/ids.ts";
import type { UploadContext } from "../upload/upload-context.ts";

/** A pass lists a whole generation, so it is rare while a disabled backup or a fenced broker delays the purge. */
const WAIT_PERIOD_MS_MAX = 3_600_000;

interface Purge {
  readonly topicId: TopicId;
  readonly generation: string;
  /** No broker may still believe that it leads a partition of the generation. */
  areWritersStopped: boolean;
  /** When the last pass ended. */
  passMs: number | null;
  /** When a pass that began after the writers had stopped last deleted objects, or first found none. */
  quietSinceMs: number | null;
  isDone: boolean;
  /** The last pass has left objects that a restore point or pin may need. */
  isKept?: boolean;
}

/**
 * Deletes the generations that rows list in `purges`, on the live broker with the lowest id. A put may arrive late, so
 * a generation counts as purged only if it is still empty a deletion delay after its writers have stopped.
 */
export class Purger {
  readonly #context: UploadContext;
  #purges = new Map<string, Purge>();

  constructor(context: UploadContext) {
    this.#context = context;
  }

  /** The rows of brokers, topics or deletions have changed. */
  refresh(): void {
    const { cluster } = this.#context;
    const known = this.#purges;
    this.#purges = new Map();
    if (cluster.coordinatingBroker !== this.#context.me) return;
    const add = (topicId: TopicId, generation: string, areWritersStopped: boolean): void => {
      const key = `${topicId}/${generation}`;
      const purge = known.get(key) ?? { topicId, generation, passMs: null, quietSinceMs: null, isDone: false };
      // A broker that is fenced now may not have heard of the purge.
      if (!areWritersStopped) purge.quietSinceMs = null;
      this.#purges.set(key, Object.assign(purge, { areWritersStopped }));
    };
    for (const { topicId, purges = [], waitingFor } of cluster.deletions()) {
      for (const generation of purges) add(topicId, generation, waitingFor.length === 0);
    }
    for (const { topicId, tiering } of cluster.topics()) {
      if (tiering === undefined || tiering.purges.length === 0) continue;
      if (tiering.location !== this.#context.store.location) continue;
      // A deposed leader may no longer be a replica.
      const areLive = cluster.brokers().every(({ isFenced }) => !isFenced);
      const unused = tiering.purges.filter((one) => one !== tiering.generation && !tiering.inherits.includes(one));
      for (const generation of unused) add(topicId, generation, areLive);
    }
  }

  get isDue(): boolean {
    return this.#purges.values().some((purge) => this.#isDue(purge));
  }

  /** One pass over a generation that is due. Rejects with ObjectStoreError. */
  async purgeNext(): Promise<void> {
    const { clock } = this.#context;
    const purge = this.#purges.values().find((one) => this.#isDue(one));
    if (purge === undefined) return;
    const { topicId, generation, areWritersStopped } = purge;
    const wasEmpty = await this.#deleteObjects(purge);
    purge.passMs = clock.monotonic();
    if (!areWritersStopped || !purge.areWritersStopped) return;
    purge.isDone = wasEmpty && purge.quietSinceMs !== null;
    purge.quietSinceMs = clock.monotonic();
    if (!purge.isDone) return;
    this.#context.logger.info("deleted a topic's objects from the object store", { topicId, generation });
    const isListed = (): boolean => this.#purges.get(`${topicId}/${generation}`) === purge;
    this.#context.reports.update([
      { report: () => (isListed() ? { type: "storePurged", topicId, generation } : null) },
    ]);
  }

  /** Resolves to true if the generation had no objects but claims. */
  async #deleteObjects(purge: Purge): Promise<boolean> {
    const { store, keys, unneeded, isBackedUp } = this.#context;
    const prefix = keys.generationPrefix(purge.topicId, purge.generation);
    let wasEmpty = true;
    purge.isKept = false;
    for (let after: string | undefined; ;) {
      const { objects, isTruncated } = await store.list(prefix, { after });
      const data = objects.filter(({ key }) => keys.parse(key)?.kind !== "claim");
      // Without its successor's claim, a deposed leader would confirm a manifest, and drop its local records.
      const needsClaims = purge.quietSinceMs === null && this.#context.cluster.topic(purge.topicId) !== undefined;
      const released = needsClaims ? data : objects;
      const deleted = await unneeded(released);
      if (deleted.length > 0) await store.delete(deleted);
      wasEmpty &&= data.length === 0;
      purge.isKept ||= deleted.length < released.length;
      after = objects.at(-1)?.key;
      if (!isTruncated || after === undefined || (purge.isKept && isBackedUp())) return wasEmpty;
    }
  }

  #isDue({ isDone, passMs, isKept, areWritersStopped, quietSinceMs }: Purge): boolean {
    if (isDone) return false;
    const { clock, config, isBackedUp } = this.#context;
    const { remoteDeleteDelayMs, remoteOrphanCheckIntervalMs } = config();
    // A fenced broker may never return, so the deletion of late puts does not wait for that broker.
    const sinceMs = areWritersStopped ? quietSinceMs : passMs;
    const isWaiting = !areWritersStopped || (isKept && !isBackedUp());
    const waitMs = isWaiting ? Math.min(remoteOrphanCheckIntervalMs, WAIT_PERIOD_MS_MAX) : 0;
    return sinceMs === null || clock.monotonic() - sinceMs >= Math.max(remoteDeleteDelayMs, waitMs);
  }
}
