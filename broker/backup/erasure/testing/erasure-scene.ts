import type { Offset } from "#base/ids.ts";
import type { BackupRow } from "#contract/backup.ts";
import type { SecurityRows } from "#contract/security.ts";
import { CompactedScene } from "../../../tiering/compaction/testing/compacted-scene.ts";
import { openPoint } from "../../catalog/resolve.ts";
import { StoredBackup } from "../../catalog/stored-backup.ts";
import { verifyPoint } from "../../catalog/verify.ts";
import type { BackupOptions } from "../../upload/testing/backup-scene.ts";

export const WINDOW_MS = 8000;

/** As by default, no other periodic upload or list happens within a few windows. */
const CONFIG = {
  "remote.log.segment.ms": "3600000",
  "remote.log.orphan.check.interval.ms": "86400000",
  "log.cleaner.backoff.ms": "500",
};

/** Brokers that back up one topic with two partitions. */
export class ErasureScene extends CompactedScene {
  backup: BackupRow = {
    ...{ name: "log", ancestors: [], generation: "b1", location: this.bucket.location, producerIdBound: 1000 },
    ...{ isEnabled: true, windowMs: WINDOW_MS, intervalMs: 500 },
  };

  static override async start(options: BackupOptions = {}): Promise<ErasureScene> {
    const scene = new ErasureScene({ ...options, partitions: 2, config: { ...CONFIG, ...options.config } });
    const { tiering: _, ...untiered } = scene.topic!;
    if (options.isTiered !== true) scene.topic = untiered;
    for (const id of scene.disks.keys()) await scene.start(id);
    await scene.setBackup({});
    return scene;
  }

  get stored(): StoredBackup {
    return new StoredBackup(this.bucket, { clusterId: "c", generation: this.backup.generation });
  }

  async setBackup(change: Partial<BackupRow>): Promise<void> {
    this.backup = { ...this.backup, ...change };
    this.otherRows = { backup: this.backup };
    this.commit({ backup: this.backup });
    await this.run(1000);
  }

  async changeUsers(change: Pick<SecurityRows, "users" | "removedUsers">): Promise<void> {
    this.commit({ security: { decoyKey: "a2V5", acls: [], ...change } });
    await this.run(1000);
  }

  deleteBelow(offset: number): void {
    this.replica().deleteRecords(offset as Offset, { timeoutMs: 1000 }, () => {});
  }

  /** The keys of the objects that contain `text`. */
  objectsWith(text: string): string[] {
    return [...this.bucket.objects].filter(([, { bytes }]) => Buffer.from(bytes).includes(text)).map(([key]) => key);
  }

  /** Of all restore points and pins. */
  async problems(backup: StoredBackup = this.stored): Promise<unknown[]> {
    const points = [...(await Array.fromAsync(backup.points())), ...(await backup.pins())];
    const reports = await Promise.all(points.map(async ({ id }) => verifyPoint(await openPoint(backup, id))));
    return reports.flatMap(({ problems }) => problems);
  }
}
