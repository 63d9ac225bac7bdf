import { assert } from "#base/assert.ts";
import type { TimestampMs } from "#base/ids.ts";
import type { BackupId } from "#contract/backup.ts";

/*
 * CLUSTER-ID/backup/GENERATION/bundles/WRITER/SEQUENCE
 * CLUSTER-ID/backup/GENERATION/metadata/POINT-ID
 * CLUSTER-ID/backup/GENERATION/pins/NAME/POINT-ID[.copy-N | .unpinned-N]
 * CLUSTER-ID/backup/GENERATION/points/INVERTED-TIME-WRITER[-partial]
 *
 * A list only ascends. With inverted times, one request finds the last restore point at or before any time.
 */

const TIME_MAX_MS = 9_999_999_999_999;
const POINT_ID = /^(\d{13})-([0-9a-f]+)(-partial)?$/;
const BUNDLE_NAME = /^([0-9a-f]+)\/(\d{10})$/;
const PIN_OBJECT = /^([^/]+)\/([^/.]+)(?:\.(copy|unpinned)-(\d{1,9}))?$/;
const PIN_NAME = /^[A-Za-z0-9][\w.-]{0,62}$/;

export interface PointName {
  readonly timeMs: TimestampMs;
  /** Random for each broker process, `[0-9a-f]+`. */
  readonly writer: string;
  readonly isPartial: boolean;
}

export interface BundleName {
  readonly writer: string;
  readonly sequence: number;
}

/** A copy of a pin, or the marker of its removal (docs/adr/0087). Versions up to 0.6.0 see only copy 0. */
export interface PinObjectName {
  readonly name: string;
  readonly pointId: string;
  /** A marker has the number of the highest copy that was removed. */
  readonly copy: number;
  readonly isMarker: boolean;
}

export function pointIdOf({ timeMs, writer, isPartial }: PointName): string {
  assert(Number.isInteger(timeMs) && timeMs >= 0 && timeMs <= TIME_MAX_MS, "a point's time is whole milliseconds");
  return `${String(timeMs).padStart(13, "0")}-${writer}${isPartial ? "-partial" : ""}`;
}

/** Null if `id` is not the id of a restore point. */
export function parsePointId(id: string): PointName | null {
  const [, timeMs, writer, partial] = POINT_ID.exec(id) ?? [];
  if (writer === undefined) return null;
  return { timeMs: Number(timeMs) as TimestampMs, writer, isPartial: partial !== undefined };
}

/** A pin and a restore point are selected by the same option, so their names must differ. */
export const isPinName = (name: string): boolean => PIN_NAME.test(name) && !POINT_ID.test(name);

const invertedTime = (timeMs: number): string => String(TIME_MAX_MS - timeMs).padStart(13, "0");

/** Its own inverse. */
const inverted = (id: string): string => invertedTime(Number(id.slice(0, 13))) + id.slice(13);

/** The keys of one backup's objects, except for history. Every prefix ends with a slash. */
export class BackupKeys {
  readonly bundlesPrefix: string;
  readonly metadataPrefix: string;
  readonly pinsPrefix: string;
  readonly pointsPrefix: string;

  constructor({ clusterId, generation }: BackupId) {
    const prefix = `${clusterId}/backup/${generation}/`;
    this.bundlesPrefix = `${prefix}bundles/`;
    this.metadataPrefix = `${prefix}metadata/`;
    this.pinsPrefix = `${prefix}pins/`;
    this.pointsPrefix = `${prefix}points/`;
  }

  bundle({ writer, sequence }: BundleName): string {
    return `${this.bundlesPrefix}${writer}/${String(sequence).padStart(10, "0")}`;
  }

  /** `name` is the id of the first restore point that uses the metadata. */
  metadata(name: string): string {
    return this.metadataPrefix + name;
  }

  pin(name: string, pointId: string, copy = 0): string {
    return `${this.pinsPrefix}${name}/${pointId}${copy === 0 ? "" : `.copy-${copy}`}`;
  }

  pinMarker(name: string, pointId: string, copy: number): string {
    return `${this.pin(name, pointId)}.unpinned-${copy}`;
  }

  point(id: string): string {
    return this.pointsPrefix + inverted(id);
  }

  /** Sorts after the restore points that are newer than `timeMs`, and before all others. */
  pointsAt(timeMs: number): string {
    return this.pointsPrefix + invertedTime(Math.min(Math.max(Math.floor(timeMs), 0), TIME_MAX_MS));
  }

  parseBundle(key: string): BundleName | null {
    const [, writer, sequence] = BUNDLE_NAME.exec(key.slice(this.bundlesPrefix.length)) ?? [];
    return writer === undefined ? null : { writer, sequence: Number(sequence) };
  }

  parsePin(key: string): PinObjectName | null {
    const [, name = "", pointId = "", kind, copy = 0] = PIN_OBJECT.exec(key.slice(this.pinsPrefix.length)) ?? [];
    if (!key.startsWith(this.pinsPrefix) || !isPinName(name) || !POINT_ID.test(pointId)) return null;
    return { name, pointId, copy: Number(copy), isMarker: kind === "unpinned" };
  }

  /** The restore point's id. */
  parsePoint(key: string): string | null {
    const name = key.slice(this.pointsPrefix.length);
    return POINT_ID.test(name) ? inverted(name) : null;
  }
}
