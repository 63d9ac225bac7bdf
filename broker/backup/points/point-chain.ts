import { isDeepStrictEqual } from "node:util";
import type { TimestampMs } from "#base/ids.ts";
import type { BackupWindow, Problem } from "#contract/backup.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import type { BackupHost } from "../backup-host.ts";
import { BackupError } from "../catalog/backup-error.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import { pointIdOf } from "../format/backup-keys.ts";
import { gapsUpTo } from "../format/point-gaps.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import { BACKUP_DELETED, PREFIX_CONFLICT } from "./problems.ts";

/** A restore point appears in the store some time after its end offsets were taken. */
const WRITE_MS_MAX = 60_000;

export interface PointContent extends Pick<RestorePoint, "timeMs" | "writers" | "partitions" | "outdated"> {
  readonly metadata: BackupMetadata;
  readonly intervalMs: number;
  /** Of the oldest change that the newest restore point lacks; null if it is unknown. */
  readonly ageMs: number | null;
}

export interface ChainOptions {
  readonly stored: StoredBackup;
  readonly writer: string;
  readonly windowMs: () => number;
}

type Host = Pick<BackupHost, "clock" | "logger">;

/**
 * The restore points of one backup, for its coordinator: the newest one, the window, and whether another cluster writes
 * restore points too. Calls reject with ObjectStoreError.
 */
export class PointChain {
  /** Null until the first complete restore point exists. */
  window: BackupWindow | null = null;
  /** Why this generation must not be continued: another cluster writes to it, or its objects were deleted. */
  conflict: Problem | null = null;
  readonly #host: Host;
  readonly #stored: StoredBackup;
  readonly #writer: string;
  readonly #windowMs: () => number;
  /** The broker processes that have responded to this coordinator. */
  readonly #knownWriters: Set<string>;
  /** Those of the restore point that has caused `conflict`. */
  #foreignWriters: readonly string[] = [];
  #newest: RestorePoint | null = null;
  /** The metadata of `#newest` as JSON; null if it is lost. */
  #metadataJson: string | null = null;
  #isLoaded = false;
  /** The highest time of any restore point that may exist. */
  #highestMs = 0;
  /** Restore points up to this time are known not to be another cluster's. */
  #checkedMs: number;
  /** The newest restore point at the last check. */
  #checkedId: string | null = null;

  constructor(host: Host, { stored, writer, windowMs }: ChainOptions) {
    this.#host = host;
    this.#stored = stored;
    this.#writer = writer;
    this.#windowMs = windowMs;
    this.#knownWriters = new Set([writer]);
    this.#checkedMs = host.clock.now();
  }

  get newest(): RestorePoint | null {
    return this.#newest;
  }

  /** For the next restore point. Times ascend even if an earlier coordinator's clock was ahead. */
  nextTimeMs(): TimestampMs {
    return Math.max(Math.floor(this.#host.clock.now()), this.#highestMs + 1) as TimestampMs;
  }

  onWriter(writer: string): void {
    this.#knownWriters.add(writer);
    // While this broker was cut off, brokers that had restarted wrote that restore point under another coordinator.
    if (!this.#foreignWriters.includes(writer)) return;
    this.#foreignWriters = [];
    this.conflict = null;
    this.invalidate();
  }

  /** The store may have a newer restore point than `newest`, or may have lost it. */
  invalidate(): void {
    this.#isLoaded = false;
  }

  /** Reads the newest restore point that is intact, unless it is known. */
  async load(): Promise<void> {
    if (this.#isLoaded) return;
    if (this.#newest !== null) await this.checkForConflict();
    let newest: RestorePoint | null = null;
    for await (const listed of this.#stored.points()) {
      this.#highestMs = Math.max(this.#highestMs, listed.timeMs);
      newest = await this.#intact(this.#stored.readListed(listed));
      if (newest !== null) break;
    }
    const metadata = newest && (await this.#intact(this.#stored.readMetadata(newest)));
    this.window = newest && (await this.#stored.window());
    // An earlier coordinator's clock may have been ahead of this one's.
    if (this.#newest === null) this.#checkedMs = Math.max(this.#checkedMs, this.#highestMs);
    this.#checkedId = newest?.id ?? null;
    this.#newest = newest;
    this.#metadataJson = metadata && JSON.stringify(metadata);
    this.#isLoaded = true;
  }

  /**
   * Writes a restore point that continues `newest`. Resolves to false if `newest` has the same content already. Also
   * rejects with BackupError.
   */
  async append({ metadata, ageMs, ...content }: PointContent): Promise<boolean> {
    const newest = this.#newest;
    const metadataJson = JSON.stringify(metadata);
    const reusedMetadata = metadataJson === this.#metadataJson ? newest?.metadata : undefined;
    if (newest !== null && reusedMetadata !== undefined && hasSameEntries(newest, content)) return false;
    if (await this.#wasDeleted()) {
      this.conflict = BACKUP_DELETED;
      throw new BackupError("BackupDamaged", BACKUP_DELETED.message);
    }
    const { timeMs, outdated } = content;
    const id = pointIdOf({ timeMs, writer: this.#writer, isPartial: outdated.length > 0 });
    const next = { ...content, id, previous: newest?.id ?? null, metadata: reusedMetadata ?? id };
    const point: RestorePoint = {
      ...next,
      gaps: gapsUpTo(next, { previous: newest, ageMs, windowMs: this.#windowMs() }),
    };
    this.#highestMs = Math.max(this.#highestMs, timeMs);
    if (reusedMetadata === undefined) await this.#stored.putMetadata(id, metadata);
    try {
      await this.#stored.putPoint(point);
    } catch (error) {
      // A put that has failed may still have taken effect.
      this.invalidate();
      throw error;
    }
    this.#newest = point;
    this.#metadataJson = metadataJson;
    if (outdated.length === 0) this.window = { fromMs: this.window?.fromMs ?? timeMs, toMs: timeMs };
    return true;
  }

  /**
   * Looks for restore points that were taken while this broker was the coordinator, and in which no known broker
   * process took part. A former coordinator's late restore point is older, or shares brokers with this coordinator.
   */
  async checkForConflict(): Promise<void> {
    const checkedMs = Math.max(this.#checkedMs, this.#host.clock.now() - WRITE_MS_MAX);
    const checkedId = this.#newest?.id ?? null;
    if (await this.#wasDeleted()) {
      this.conflict = BACKUP_DELETED;
      return;
    }
    const metadata = this.#newest?.metadata;
    // The next restore point then writes the metadata again.
    if (metadata !== undefined && !(await this.#stored.has(this.#stored.keys.metadata(metadata))))
      this.#metadataJson = null;
    for await (const listed of this.#stored.points()) {
      if (listed.timeMs <= this.#checkedMs) break;
      this.#highestMs = Math.max(this.#highestMs, listed.timeMs);
      if (this.#knownWriters.has(listed.writer)) continue;
      const point = await this.#intact(this.#stored.readListed(listed));
      if (point === null || Object.keys(point.writers).some((writer) => this.#knownWriters.has(writer))) continue;
      this.conflict = PREFIX_CONFLICT;
      this.#foreignWriters = Object.keys(point.writers);
      return;
    }
    this.#checkedMs = checkedMs;
    this.#checkedId = checkedId;
  }

  /** Leaders would keep naming the deleted objects, in restore points that look complete. */
  async #wasDeleted(): Promise<boolean> {
    if (this.#checkedId === null || (await this.#stored.has(this.#stored.keys.point(this.#checkedId)))) return false;
    // If expiry has deleted the restore point, it has kept a later one from before the window.
    const timeMs = this.#host.clock.now() - this.#windowMs();
    return (await this.#stored.newestPoint({ timeMs, allowPartial: false })) === null;
  }

  #intact<Value>(read: Promise<Value>): Promise<Value | null> {
    const { logger } = this.#host;
    return unlessBad(read, ({ key }) => logger.warn("backup ignores an object that is missing or damaged", { key }));
  }
}

const hasSameEntries = (point: RestorePoint, content: Pick<RestorePoint, "partitions" | "outdated">): boolean =>
  isDeepStrictEqual(point.outdated, content.outdated) && isDeepStrictEqual(point.partitions, content.partitions);
