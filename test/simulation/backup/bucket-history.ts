import type { BackupId } from "#contract/backup.ts";
import type { StoredObject } from "#ports/testing/memory-object-store.ts";
import { decodePoint } from "../../../broker/backup/format/point-codec.ts";
import type { RestorePoint } from "../../../broker/backup/format/restore-point.ts";
import type { Bucket } from "../world/object-store.ts";

/** A restore point, or a pin of it, and the time in which its object existed. */
export interface StoredPoint {
  readonly backup: BackupId;
  readonly point: RestorePoint;
  /** The name of the pin; null for the restore point itself. */
  readonly pin: string | null;
  readonly storedMs: number;
  deletedMs: number;
}

const POINT_KEY = /^(\w+)\/backup\/(\w+)\/(?:points|pins\/([^/]+))\/[^/]+$/;

/** Every state of a bucket, so that a restore can start from what a disaster at any moment would have left. */
export class BucketHistory {
  /** By key, in the order in which they were stored. */
  readonly points = new Map<string, StoredPoint>();
  readonly #changes: { readonly atMs: number; readonly key: string; readonly object: StoredObject | undefined }[] = [];

  changed(key: string, { object, atMs }: { object: StoredObject | undefined; atMs: number }): void {
    this.#changes.push({ atMs, key, object });
    const known = this.points.get(key);
    if (known !== undefined && object === undefined) known.deletedMs = Math.min(known.deletedMs, atMs);
    const [, clusterId = "", generation, pin = null] = POINT_KEY.exec(key) ?? [];
    if (known !== undefined || object === undefined || generation === undefined) return;
    const point = decodePoint(object.bytes);
    if (point === null) throw new Error(`the restore point ${key} cannot be decoded`);
    this.points.set(key, { backup: { clusterId, generation }, point, pin, storedMs: atMs, deletedMs: Infinity });
  }

  bucketAt(timeMs: number): Bucket {
    const bucket = new Map<string, StoredObject>();
    for (const { atMs, key, object } of this.#changes) {
      if (atMs > timeMs) break;
      if (object === undefined) bucket.delete(key);
      else bucket.set(key, object);
    }
    return bucket;
  }

  pointsAt(timeMs: number): StoredPoint[] {
    return [...this.points.values()].filter(({ storedMs, deletedMs }) => storedMs <= timeMs && timeMs < deletedMs);
  }
}
