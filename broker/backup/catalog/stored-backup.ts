import type { BackupId, BackupWindow, PointRef } from "#contract/backup.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import { isObjectStoreError, type ListedObject, type ObjectStore } from "#ports/object-store.ts";
import { listed } from "../../remote/store/list-all.ts";
import type { ManifestId } from "../../storage/remote/remote-state.ts";
import { BadObjectError, unlessBad } from "../../remote/format/bad-object.ts";
import type { Manifest } from "../../remote/format/manifest.ts";
import { decodeManifest } from "../../remote/format/manifest-codec.ts";
import { bodyOf } from "../../remote/format/object-body.ts";
import { isSameManifest, ObjectKeys, type PartitionRef } from "../../remote/format/object-keys.ts";
import { BackupKeys, isPinName, type PinObjectName, type PointName, parsePointId } from "../format/backup-keys.ts";
import { decodeMetadata, encodeMetadata } from "../format/metadata-codec.ts";
import { decodePoint, encodePoint } from "../format/point-codec.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import { BackupError } from "./backup-error.ts";

/** A download may be damaged. A coordinator that skips intact restore points names objects that they have dropped. */
const POINT_ATTEMPTS = 3;
/** Only the key of a marker is read. */
const MARKER = new TextEncoder().encode("removed\n");

export interface ListedPoint extends PointName, ListedObject {
  readonly id: string;
}

export interface Pin extends ListedPoint {
  readonly name: string;
}

export type PinObject = Pin & Pick<PinObjectName, "copy" | "isMarker">;

/** One copy of each pin. */
export function pinsAmong(objects: readonly PinObject[]): Pin[] {
  const copies = objects.filter(({ isMarker }) => !isMarker);
  return [...new Map(copies.map((one) => [`${one.name}/${one.id}`, one])).values()];
}

/** −1 without objects. */
const highestCopy = (objects: readonly PinObject[]): number => Math.max(-1, ...objects.map(({ copy }) => copy));

/**
 * One backup in an object store. It keeps no state. Its calls reject with ObjectStoreError; with BadObjectError if an
 * object that a restore point names is missing or damaged.
 */
export class StoredBackup {
  readonly store: ObjectStore;
  readonly id: BackupId;
  readonly keys: BackupKeys;
  /** Of remote segments and manifests. */
  readonly historyKeys: ObjectKeys;

  constructor(store: ObjectStore, { clusterId, generation }: BackupId) {
    this.store = store;
    this.id = { clusterId, generation };
    this.keys = new BackupKeys(this.id);
    this.historyKeys = new ObjectKeys(clusterId);
  }

  refOf({ id, timeMs }: Pick<RestorePoint, "id" | "timeMs">): PointRef {
    return { ...this.id, pointId: id, timeMs };
  }

  /** `name` is the id of the first restore point that uses the metadata. */
  putMetadata(name: string, metadata: BackupMetadata): Promise<void> {
    return this.store.put(this.keys.metadata(name), bodyOf(encodeMetadata(metadata)));
  }

  putPoint(point: RestorePoint): Promise<void> {
    return this.store.put(this.keys.point(point.id), bodyOf(encodePoint(point)));
  }

  /** The restore points of the window at or before `timeMs`, newest first. */
  async *points(timeMs = Infinity): AsyncGenerator<ListedPoint> {
    for await (const object of listed(this.store, this.keys.pointsPrefix, { after: this.keys.pointsAt(timeMs) })) {
      yield* this.#asPoints([object]);
    }
  }

  /** The last restore point of the window at or before `timeMs`. */
  async newestPoint(query: { timeMs?: number | undefined; allowPartial: boolean }): Promise<ListedPoint | null> {
    for await (const point of this.points(query.timeMs)) if (query.allowPartial || !point.isPartial) return point;
    return null;
  }

  /** Null without a complete restore point. The number of requests grows with the logarithm of the window. */
  async window(): Promise<BackupWindow | null> {
    const newest = await this.newestPoint({ allowPartial: false });
    if (newest === null) return null;
    let oldest = newest;
    // `skipMs` doubles while complete points lie beyond it. At 0, this reads page after page.
    for (let skipMs = 0, after = newest.key; ;) {
      const start = skipMs === 0 ? after : this.keys.pointsAt(oldest.timeMs - skipMs);
      const { objects, isTruncated } = await this.store.list(this.keys.pointsPrefix, { after: start });
      const complete = this.#asPoints(objects).filter(({ isPartial }) => !isPartial);
      if (complete.length === 0 && skipMs > 0) {
        skipMs = 0;
        continue;
      }
      const before = oldest;
      oldest = complete.at(-1) ?? oldest;
      if (!isTruncated) return { fromMs: oldest.timeMs, toMs: newest.timeMs };
      after = objects.at(-1)!.key;
      skipMs = 2 * (before.timeMs - oldest.timeMs);
    }
  }

  /** Any intact copy, from the window or from a pin. Null if it has expired or never existed. */
  async readPoint(id: string): Promise<RestorePoint | null> {
    if (parsePointId(id) === null) return null;
    let damage: unknown = null;
    const read = (key: string): Promise<RestorePoint | null> =>
      unlessBad(this.readListed({ id, key }), (error) => (damage = error));
    const point = await read(this.keys.point(id));
    if (point !== null) return point;
    for (const pin of await this.pins()) {
      const pinned = pin.id === id ? await read(pin.key) : null;
      if (pinned !== null) return pinned;
    }
    if (damage !== null) throw damage;
    return null;
  }

  /** Null if the restore point or pin has been deleted since it was listed. */
  async readListed({ id, key }: Pick<ListedPoint, "id" | "key">): Promise<RestorePoint | null> {
    for (let attempt = 0; attempt < POINT_ATTEMPTS; attempt++) {
      const bytes = await this.store.get(key);
      if (bytes === null) return null;
      const point = decodePoint(bytes);
      if (point?.id === id) return point;
    }
    throw new BadObjectError(key, "is damaged");
  }

  /** A restore point of the window that must exist. */
  async requirePoint(id: string): Promise<RestorePoint> {
    const key = this.keys.point(id);
    const point = await this.readListed({ id, key });
    if (point === null) throw new BadObjectError(key, "is missing");
    return point;
  }

  async has(key: string): Promise<boolean> {
    return (await this.store.get(key, { position: 0, sizeBytes: 1 })) !== null;
  }

  readMetadata(point: Pick<RestorePoint, "metadata">): Promise<BackupMetadata> {
    return this.#read(this.keys.metadata(point.metadata), decodeMetadata);
  }

  readManifest(partition: PartitionRef, id: ManifestId): Promise<Manifest> {
    return this.#read(this.historyKeys.manifest(partition, id), (bytes) => {
      const manifest = decodeManifest(bytes);
      return manifest !== null && isSameManifest(manifest.id, id) ? manifest : null;
    });
  }

  /** By name. With `name`, only that pin. */
  async pins(name?: string): Promise<Pin[]> {
    return pinsAmong(await this.pinObjects(name));
  }

  /** The copies of the pins, and the markers of removed pins. */
  async pinObjects(name?: string): Promise<PinObject[]> {
    if (name !== undefined && !isPinName(name)) return [];
    const objects: PinObject[] = [];
    for await (const object of listed(this.store, this.keys.pinsPrefix + (name === undefined ? "" : `${name}/`))) {
      const parsed = this.keys.parsePin(object.key);
      if (parsed === null) continue;
      const { pointId, ...rest } = parsed;
      objects.push({ ...object, ...parsePointId(pointId)!, id: pointId, ...rest });
    }
    return objects;
  }

  /** Keeps the restore point and its objects until `unpin`. May be repeated. Also rejects with BackupError. */
  async pin(name: string, point: RestorePoint): Promise<void> {
    if (!isPinName(name)) {
      const rule = "use at most 63 letters, digits, '.', '_' or '-', starting with a letter or digit";
      throw new BackupError("PinRejected", `${JSON.stringify(name)} is not a valid name for a pin; ${rule}`);
    }
    const objects = await this.pinObjects(name);
    const existing = pinsAmong(objects);
    if (existing.length > 0 && !existing.some(({ id }) => id === point.id)) {
      throw new BackupError("PinRejected", `the pin ${name} exists for another restore point; choose another name`);
    }
    // The DELETE of an earlier removal may still arrive, so one copy gets a key that no removal has named.
    const unnamedCopy = highestCopy(objects.filter(({ id, isMarker }) => isMarker && id === point.id)) + 1;
    const wanted = new Set([this.keys.pin(name, point.id, unnamedCopy), this.keys.pin(name, point.id)]);
    const missing = [...wanted].filter((key) => !objects.some((object) => object.key === key));
    if (missing.length === 0) return;
    for (const key of missing) await this.store.put(key, bodyOf(encodePoint(point)));
    // Expiry deletes restore points, then lists the pins, and then deletes objects. So it has seen this pin unless the
    // restore point is gone by now.
    if (await this.has(this.keys.point(point.id))) return;
    const older = (await this.pinObjects()).filter(({ key }) => !missing.includes(key));
    if (pinsAmong(older).some(({ id }) => id === point.id)) return;
    await this.store.delete(missing);
    throw new BackupError("PointNotFound", `restore point ${point.id} has just expired; choose a later one`);
  }

  /**
   * Resolves to false if there is no such pin.
   * @param options.isFinal  The pin is never created again, so it needs no marker.
   */
  async unpin(name: string, { isFinal = false } = {}): Promise<boolean> {
    const copies = (await this.pinObjects(name)).filter(({ isMarker }) => !isMarker);
    if (copies.length === 0) return false;
    for (const [pointId, ofPoint] of isFinal ? [] : Map.groupBy(copies, ({ id }) => id)) {
      await this.store.put(this.keys.pinMarker(name, pointId, highestCopy(ofPoint)), bodyOf(MARKER)).catch((error) => {
        // Removing a pin is a way to free a full bucket.
        if (!isObjectStoreError(error)) throw error;
      });
    }
    await this.store.delete(copies.map(({ key }) => key));
    return true;
  }

  #asPoints(objects: readonly ListedObject[]): ListedPoint[] {
    return objects.flatMap((object) => {
      const id = this.keys.parsePoint(object.key);
      return id === null ? [] : [{ ...object, ...parsePointId(id)!, id }];
    });
  }

  async #read<Value>(key: string, decode: (bytes: Uint8Array) => Value | null): Promise<Value> {
    const bytes = await this.store.get(key);
    if (bytes === null) throw new BadObjectError(key, "is missing");
    const value = decode(bytes);
    if (value === null) throw new BadObjectError(key, "is damaged");
    return value;
  }
}
