import type { Clock } from "#base/clock.ts";
import type { TimestampMs } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { BrokerConfig } from "#contract/config-values.ts";
import type { MetadataImage } from "../../control/metadata-image.ts";
import { isBadObjectError, unlessBad } from "../../remote/format/bad-object.ts";
import { type FoundObject, listed, listGroups } from "../../remote/store/list-all.ts";
import { spans } from "../catalog/bundle-reader.ts";
import { type ListedPoint, pinsAmong, type StoredBackup } from "../catalog/stored-backup.ts";
import { parsePointId } from "../format/backup-keys.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import type { GenerationUse } from "./decide/boundary.ts";
import { Deleter } from "./deleter.ts";
import { HistoryGarbage } from "./history-garbage.ts";
import { type CurrentPoint, oldestKept, PERIOD_MAX_MS, type Retained, SETTLE_MAX_MS } from "./retained.ts";

/** A pass lists every object, so passes are rare. Objects outlive the window by up to this fraction of it. */
const PASSES_IN_WINDOW = 8;

export interface ExpiryContext {
  readonly backup: StoredBackup;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn">;
  readonly cluster: Pick<MetadataImage, "topic" | "topics" | "deletions">;
  config(): Pick<BrokerConfig, "remoteOrphanCheckIntervalMs">;
  windowMs(): number;
  /** Null until the coordinator has found or written a restore point. */
  current(): CurrentPoint | null;
}

/** Deletes the restore points that have left the window, and the objects that only they needed (docs/adr/0049). */
export class Expiry {
  /** The damage that has kept the last pass from deleting objects, in one line. */
  obstacle: string | null = null;
  /** One prefix of each generation that the last pass has skipped, because another cluster may use it. */
  readonly skipped = new Map<string, string>();
  readonly #context: ExpiryContext;
  #passMs: number;
  /** Until the next restore point, only a removed pin can free objects. */
  #isExhausted = false;

  constructor(context: ExpiryContext) {
    this.#context = context;
    this.#passMs = context.clock.now();
  }

  /** Passes start at fixed times, so that a change of the coordinator neither skips nor adds one. */
  get isDue(): boolean {
    const { clock, config, windowMs, current } = this.#context;
    const periodMs = this.#isExhausted
      ? config().remoteOrphanCheckIntervalMs
      : Math.min(windowMs() / PASSES_IN_WINDOW, PERIOD_MAX_MS);
    return current() !== null && Math.floor(clock.now() / periodMs) !== Math.floor(this.#passMs / periodMs);
  }

  onPoint(): void {
    this.#isExhausted = false;
  }

  /** One pass. Resolves to the time of the oldest restore point, or null if it is unchanged. */
  async run(): Promise<TimestampMs | null> {
    const { backup, clock, logger, windowMs } = this.#context;
    const current = this.#context.current();
    if (current === null) return null;
    this.obstacle = null;
    const nowMs = clock.now();
    const cutoffMs = nowMs - windowMs();
    const oldest = await oldestKept(backup, { cutoffMs, current });
    if (oldest !== null) {
      const untilMs = oldest.id === current.pointId ? Math.min(current.confirmedMs, cutoffMs) : oldest.timeMs;
      const settleMs = Math.min(windowMs(), SETTLE_MAX_MS);
      const settledMs = Math.min(oldest.timeMs, oldest.modifiedMs) + (untilMs - oldest.timeMs) - settleMs;
      await unlessBad(this.#deleteBefore(oldest, { current, settledMs }), (error) => {
        this.obstacle = error.message;
        logger.warn("no objects expire while a restore point or pin that needs them is damaged", { key: error.key });
      });
      this.#isExhausted = settledMs > oldest.modifiedMs && this.#context.current()?.pointId === oldest.id;
    }
    this.#passMs = nowMs;
    return oldest?.timeMs ?? null;
  }

  async #deleteBefore(oldest: ListedPoint, pass: { current: CurrentPoint; settledMs: number }): Promise<void> {
    const { backup, logger } = this.#context;
    const deleter = new Deleter(backup.store);
    const point = await backup.readListed(oldest);
    // Another coordinator is ahead of this one.
    if (point === null) return;
    const unpinned = await this.#unpinnedRestores();
    const held: ListedPoint[] = [];
    for await (const expired of backup.points(oldest.timeMs - 1)) {
      if (unpinned.has(expired.id)) held.push(expired);
      else await deleter.add(expired.key);
    }
    await deleter.flush();
    // Only now: a pin that is not listed here finds its restore point deleted, and fails.
    const pinObjects = await backup.pinObjects();
    const pins = pinsAmong(pinObjects);
    const others = [...pins, ...held, { id: pass.current.pointId, key: backup.keys.point(pass.current.pointId) }];
    const points: RestorePoint[] = [point];
    for (const other of others) {
      if (points.some(({ id }) => id === other.id)) continue;
      const found = await backup.readListed(other);
      // Its restore point may have been pinned again under another name since the list. The next pass will see that.
      if (found === null) return;
      points.push(found);
    }
    for (const { key, id, timeMs, isMarker } of pinObjects) {
      const canBePinned = timeMs >= oldest.timeMs || others.some((other) => other.id === id);
      if (isMarker && !canBePinned) await deleter.add(key);
    }
    const retained: Retained = { oldest: point, points, settledMs: pass.settledMs };
    await this.#deleteMetadata(retained, deleter);
    await this.#deleteBundles(retained, deleter);
    await this.#deleteHistory(retained, deleter);
    await deleter.flush();
    if (deleter.count > 0) logger.info("deleted objects that have left the backup window", { count: deleter.count });
  }

  /** The restore points of running topic restores whose pin did not fit into a full bucket. */
  async #unpinnedRestores(): Promise<Set<string>> {
    const { backup, cluster } = this.#context;
    const ids = new Set(
      cluster.topics().flatMap(({ restore }) => (restore?.scope === "topic" ? restore.point.pointId : [])),
    );
    if (ids.size > 0) for (const { id } of await backup.pins()) ids.delete(id);
    return ids;
  }

  async #deleteMetadata({ oldest, points }: Retained, deleter: Deleter): Promise<void> {
    const { store, keys } = this.#context.backup;
    for await (const { key } of listed(store, keys.metadataPrefix)) {
      const name = key.slice(keys.metadataPrefix.length);
      const timeMs = parsePointId(name)?.timeMs;
      if (timeMs === undefined) continue;
      if (timeMs >= oldest.timeMs) return;
      if (!points.some(({ metadata }) => metadata === name)) await deleter.add(key);
    }
  }

  async #deleteBundles({ oldest, points, settledMs }: Retained, deleter: Deleter): Promise<void> {
    const { store, keys } = this.#context.backup;
    const runs = points.flatMap(({ partitions }) => partitions.flatMap(({ tail }) => tail));
    const byWriter = Map.groupBy(runs, ({ writer }) => writer);
    for await (const { key, modifiedMs } of listed(store, keys.bundlesPrefix)) {
      const name = keys.parseBundle(key);
      if (name === null || modifiedMs >= settledMs) continue;
      // A restore point may take long to write. Bundles from that time are newer than its end offsets.
      if (settledMs <= oldest.timeMs && name.sequence > (oldest.writers[name.writer] ?? Infinity)) continue;
      if (byWriter.get(name.writer)?.some((run) => spans(run, name)) !== true) await deleter.add(key);
    }
  }

  async #deleteHistory(retained: Retained, deleter: Deleter): Promise<void> {
    const { backup, logger } = this.#context;
    const garbage = new HistoryGarbage(backup, retained);
    this.skipped.clear();
    const { store, historyKeys: keys } = backup;
    for await (const objects of listGroups({ store, keys }, (one) => keys.partitionPrefix(one, one.generation))) {
      const use = this.#useOf(objects[0]!);
      const { topicId, generation } = objects[0]!;
      if (use === null) this.skipped.set(generation, keys.generationPrefix(topicId, generation));
      try {
        for (const key of use === null ? [] : await garbage.among(objects, use)) await deleter.add(key);
        const [unreadable] = garbage.unreadable.splice(0);
        if (unreadable !== undefined) throw unreadable;
      } catch (error) {
        if (!isBadObjectError(error)) throw error;
        this.obstacle = error.message;
        logger.warn("no objects of a partition expire while one of them is missing or damaged", { key: error.key });
      }
    }
  }

  /** Null for a generation that a copy of the cluster may use. */
  #useOf({ topicId, generation }: FoundObject): GenerationUse | null {
    const { backup, cluster } = this.#context;
    if (generation === backup.id.generation) return "backup";
    const tiering = cluster.topic(topicId)?.tiering;
    if (tiering?.generation === generation) return "tiering";
    if (tiering?.inherits.includes(generation) === true) return null;
    const purges = tiering?.purges ?? Iterator.from(cluster.deletions()).find((row) => row.topicId === topicId)?.purges;
    return purges?.includes(generation) === true ? "purged" : null;
  }
}
