import { assert } from "#base/assert.ts";
import { partitionKey, type TimestampMs } from "#base/ids.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import { CompactedScene, TOMBSTONE_MS } from "../../../tiering/compaction/testing/compacted-scene.ts";
import type { PlayedOptions } from "../../../tiering/testing/played-cluster.ts";
import { ROUND_MS } from "../../../tiering/testing/tiered-scene.ts";
import { batchPositions, isControl } from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { readHistory, readSegment } from "../../catalog/history-reader.ts";
import { StoredBackup } from "../../catalog/stored-backup.ts";
import { readTails } from "../../catalog/tail-reader.ts";
import { pointIdOf } from "../../format/backup-keys.ts";
import { gapOf } from "../../format/coverage.ts";
import type { PartitionBackup, RestorePoint } from "../../format/restore-point.ts";
import { type BackupLimits, DEFAULT_BACKUP_LIMITS } from "../backup-limits.ts";
import { BackupUploads, type Covered } from "../backup-uploads.ts";
import type { Position } from "../position.ts";

export const BACKUP_ID = { clusterId: "c", generation: "b1" };

/** Remote segments of 16 batches, bundles of 8, and a backlog from 64 on. */
const CONFIG = { "remote.log.segment.bytes": "4096", "log.cleaner.backoff.ms": String(ROUND_MS) };
const LIMITS: BackupLimits = {
  ...DEFAULT_BACKUP_LIMITS,
  ...{ tickMs: 50, backoff: { minMs: 50, maxMs: 200 } },
  ...{ bundleBytes: 2048, backlogBytesMin: 8192, smallTailBytes: 1024 },
};

/** The local log cleaner runs whenever a segment of three batches closes. */
export const COMPACTED = {
  "cleanup.policy": "compact",
  "delete.retention.ms": String(TOMBSTONE_MS),
  "min.cleanable.dirty.ratio": "0.01",
  "segment.bytes": "1024",
};

export interface BackupOptions extends PlayedOptions {
  readonly isTiered?: boolean;
}

/** A played cluster in which the test is also the backup coordinator. */
export class BackupScene extends CompactedScene {
  readonly backup = new StoredBackup(this.bucket, BACKUP_ID);
  /** For `setTopic`, to make the topic tiered later. */
  readonly tiering: TopicTiering;
  /** The newest restore point. */
  previous: RestorePoint | null = null;
  readonly #uploads = new Map<number, BackupUploads>();
  /** By partition: the objects that its entry names, and those that earlier entries named and it has dropped. */
  readonly #names = new Map<string, { named: ReadonlySet<string>; dropped: ReadonlySet<string> }>();

  static override async start(options: BackupOptions = {}): Promise<BackupScene> {
    const scene = new BackupScene(options);
    for (const id of scene.disks.keys()) await scene.start(id);
    await scene.run(ROUND_MS);
    return scene;
  }

  constructor(options: BackupOptions) {
    super({ ...options, config: { ...CONFIG, ...options.config } });
    const { tiering, ...untiered } = this.topic!;
    this.tiering = tiering!;
    if (options.isTiered !== true) this.topic = untiered;
  }

  override async start(id: number): Promise<void> {
    await super.start(id);
    const { host, store, remote } = this.processes.get(id)!;
    const uploadHost = { ...host, store, remote, tiering: null };
    let sequence = 0;
    const hooks = { nextSequence: () => ++sequence, windowMs: () => Number.MAX_SAFE_INTEGER };
    this.#uploads.set(id, new BackupUploads({ ...uploadHost, ...hooks }, { backupId: BACKUP_ID, limits: LIMITS }));
  }

  override kill(id: number): void {
    this.uploads(id).stop();
    super.kill(id);
  }

  uploads(id: number = this.rows[0]!.leader): BackupUploads {
    return this.#uploads.get(id)!;
  }

  positions(id: number = this.rows[0]!.leader): Position[] {
    return [...this.processes.get(id)!.host.replicas()].flatMap((replica) => this.uploads(id).position(replica) ?? []);
  }

  /** Lets time pass until the broker has answered. */
  async cover(positions: readonly Position[], id: number = this.rows[0]!.leader): Promise<Covered> {
    const state = { isSettled: false };
    const covering = this.uploads(id).cover(positions, async () => this.previous);
    void Promise.allSettled([covering]).then(() => (state.isSettled = true));
    for (let waits = 0; !state.isSettled; waits++) {
      assert(waits < 1000, "a broker answers");
      await this.run(1);
    }
    return await covering;
  }

  /** One round with the leader. The restore point becomes `previous`, also if it is partial. */
  async round(positions?: readonly Position[]): Promise<Covered> {
    if (positions === undefined) await this.run(5);
    const timeMs = this.clock.now() as TimestampMs;
    const covered = await this.cover(positions ?? this.positions());
    for (const entry of covered.entries) await this.#check(entry);
    const outdated = covered.failures.map(({ topicId, partition }) => ({ topicId, partition }));
    const isOutdated = (entry: PartitionBackup): boolean => outdated.some((one) => one.partition === entry.partition);
    const partitions = [...covered.entries, ...(this.previous?.partitions.filter(isOutdated) ?? [])];
    const id = pointIdOf({ timeMs, writer: "0", isPartial: outdated.length > 0 });
    this.previous = { id, timeMs, previous: null, metadata: id, writers: {}, partitions, outdated };
    return covered;
  }

  /** The entry of partition 0 after one round, which must be complete. */
  async entry(positions?: readonly Position[]): Promise<PartitionBackup> {
    const { entries, failures } = await this.round(positions);
    assert(failures.length === 0, `the round is complete, but ${failures[0]?.message}`);
    return entries.find(({ partition }) => partition === 0)!;
  }

  /** The batches that a restore would read. */
  async batchesOf(entry: PartitionBackup): Promise<Uint8Array[]> {
    const views: Uint8Array[] = [];
    const manifest = entry.history && (await readHistory(this.backup, entry, entry.history));
    for (const segment of manifest?.segments ?? []) {
      views.push(...(await Array.fromAsync(readSegment(this.backup, entry, segment))));
    }
    for await (const event of readTails(this.backup, [entry])) {
      if (event.kind === "failed") throw event.error;
      if (event.kind === "batches") views.push(event.batches);
    }
    return views;
  }

  /** The records that a restore would have, in the notation of `append` or, with a key, of `write`. */
  async restored(entry: PartitionBackup): Promise<string[]> {
    const textOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();
    return (await this.batchesOf(entry))
      .flatMap((view) =>
        [...batchPositions(view)].flatMap((at) => (isControl(view, at) ? [] : [...recordsOf(view, at)])),
      )
      .filter(({ offset }) => offset >= entry.logStart)
      .map(({ key, value }) =>
        key === null ? /\w+/.exec(textOf(value))![0] : `${textOf(key)}=${textOf(value).trim()}`,
      );
  }

  /** The number of stored objects of a kind, such as `bundles`. */
  count(kind: "bundles" | "segments" | "manifests"): number {
    return this.bucket.keys(`/${kind}/`).filter((key) => key.includes(`/${BACKUP_ID.generation}/`)).length;
  }

  /** Every entry has no gap, and names nothing that expiry may have deleted. */
  async #check(entry: PartitionBackup): Promise<void> {
    assert(gapOf(entry) === null, `the entry ${gapOf(entry)}`);
    const { keys, historyKeys } = this.backup;
    const named = new Set<string>();
    for (const { writer, firstSequence, lastSequence } of entry.tail) {
      for (let sequence = firstSequence; sequence <= lastSequence; sequence++) {
        named.add(keys.bundle({ writer, sequence }));
      }
    }
    if (entry.history !== null) {
      named.add(historyKeys.manifest(entry, entry.history.manifest));
      const { segments } = await readHistory(this.backup, entry, entry.history);
      for (const segment of segments) named.add(historyKeys.segment(entry, segment));
    }
    const before = this.#names.get(partitionKey(entry)) ?? { named, dropped: new Set<string>() };
    const revived = [...named].filter((key) => before.dropped.has(key));
    assert(revived.length === 0, `no dropped object is named again, but ${revived[0]} is`);
    const dropped = new Set([...before.dropped, ...before.named].filter((key) => !named.has(key)));
    this.#names.set(partitionKey(entry), { named, dropped });
  }
}

/** The newest value of each key among records in the notation of `write`, sorted, without deleted keys. */
export function stateOf(records: readonly string[]): string[] {
  const newest = new Map(records.map((record) => [record.split("=")[0], record]));
  return [...newest.values()].filter((record) => !record.endsWith("=")).sort();
}
