import { partitionKey } from "#base/ids.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import type { Released } from "../../remote/format/manifest.ts";
import { mayPrecede, NamedObjects } from "../catalog/named-objects.ts";
import type { ListedPoint, StoredBackup } from "../catalog/stored-backup.ts";
import type { RestorePoint } from "../format/restore-point.ts";

interface Kept {
  /** The keys of the newest restore point and the pins. */
  readonly listing: string;
  readonly named: NamedObjects;
  readonly newest: NamedObjects;
  /** By the store's clock: a restore point that was not read may name any object up to this time. */
  readonly untilMs: number;
}

/**
 * What the restore points and pins of a backup need while backup is off, and none of them expires. A window has too
 * many restore points to read, so it keeps every object that is older than its newest restore point.
 */
export class DisabledBackup {
  #kept: Kept | null = null;

  /** The keys of those `objects` that must stay. Rejects with ObjectStoreError. */
  async neededAmong(backup: StoredBackup, objects: readonly Released[]): Promise<Set<string>> {
    const needed = new Set<string>();
    const kept = await this.#read(backup);
    const parsed = objects.flatMap((one) => {
      const name = backup.historyKeys.parse(one.key);
      return name === null ? [] : [{ ...one, ...name }];
    });
    for (const group of Map.groupBy(parsed, partitionKey).values()) {
      const named = await kept.named.of(group[0]!);
      const [last] = kept.newest.manifestsOf(group[0]!).values();
      for (const one of group) {
        // Unlike times, names keep their order in a copy of the bucket.
        const isEarlier = last?.generation === one.generation && mayPrecede(one, last);
        if (named.has(one) || isEarlier || (await wasStoredBy(backup, one, kept.untilMs))) needed.add(one.key);
      }
    }
    return needed;
  }

  /** Lists each time, because other clusters and commands add and remove pins. */
  async #read(backup: StoredBackup): Promise<Kept> {
    const newest = await backup.newestPoint({ allowPartial: true });
    const listed: ListedPoint[] = [...(newest === null ? [] : [newest]), ...(await backup.pins())];
    const listing = listed.map(({ key }) => key).join();
    if (this.#kept?.listing === listing) return this.#kept;
    const points: RestorePoint[] = [];
    let untilMs = newest?.modifiedMs ?? -Infinity;
    for (const one of listed) {
      const point = await unlessBad(backup.readListed(one));
      if (point === null) untilMs = Math.max(untilMs, one.modifiedMs);
      else points.push(point);
    }
    const last = points.filter(({ id }) => id === newest?.id);
    const kept = {
      listing,
      untilMs,
      named: new NamedObjects(backup, points),
      newest: new NamedObjects(backup, last),
    };
    this.#kept = points.length === listed.length ? kept : null;
    return kept;
  }
}

async function wasStoredBy({ store }: StoredBackup, object: Released, timeMs: number): Promise<boolean> {
  if (timeMs === -Infinity) return false;
  return (object.modifiedMs ?? (await store.list(object.key)).objects[0]?.modifiedMs ?? timeMs) <= timeMs;
}
