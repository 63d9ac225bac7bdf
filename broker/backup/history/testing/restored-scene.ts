import { type LeaderEpoch, offset, type PartitionIndex } from "#base/ids.ts";
import type { TopicRestore } from "#contract/backup.ts";
import type { RestoreProgress } from "#contract/backup-control.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import type { BrokerPorts } from "../../../broker-setup.ts";
import { CompactedScene } from "../../../tiering/compaction/testing/compacted-scene.ts";
import type { TieredScene } from "../../../tiering/testing/tiered-scene.ts";
import { WrittenBackup } from "../../catalog/testing/written-backup.ts";

export const SOURCE_GENERATION = "a1";
export const OWN_GENERATION = "b2";
/** Long enough to copy a history of a few remote segments, and to report that. */
export const COPY_MS = 2500;

export interface RestoreOptions {
  /** With `disks`, the brokers have no object store. */
  readonly history: TopicRestore["history"];
  readonly brokers?: readonly number[];
  readonly logStart?: number;
  readonly topic?: Readonly<Record<string, string>>;
  /** Runs on each broker's client of the source. */
  readonly prepare?: (source: MemoryObjectStore) => void;
}

/** A played cluster whose topic is restored from the uploads of another one, with another cluster id and topic id. */
export class RestoredScene extends CompactedScene {
  /** The source's bucket. */
  readonly source: MemoryObjectStore;
  /** Every broker process's client of it. */
  readonly clients: MemoryObjectStore[] = [];
  freeBytes = 2 ** 40;
  readonly #options: RestoreOptions;

  /** Resolves when the partition serves. */
  static async restore(original: TieredScene, options: RestoreOptions): Promise<RestoredScene> {
    const written = new WrittenBackup({ clusterId: "source" });
    const topicId = original.topic!.topicId.replace(/^./, "f") as TopicRestore["topicId"];
    for (const [key, { bytes, modifiedMs }] of original.bucket.objects) {
      const moved = key.replace(`c/topics/${original.topic!.topicId}/`, `source/topics/${topicId}/`);
      written.store.objects.set(moved, { bytes: bytes.slice(), modifiedMs });
    }
    const { id, endOffset, epochs } = original.manifest();
    const entry = {
      ...{ topicId, partition: 0 as PartitionIndex, leaderEpoch: id.leaderEpoch, endOffset, epochs, tail: [] },
      logStart: offset(options.logStart ?? 0),
      history: { manifest: id, endOffset, sizeBytes: 1 },
    };
    const topics = [{ topicId, name: "orders", config: {}, partitionCount: 1, replicationFactor: 1, isTiered: true }];
    const point = written.backup.refOf(await written.point([entry], { metadata: { topics } }));
    const restore = { point, topicId, scope: "cluster", partitionCount: 1, history: options.history } as const;
    const scene = new RestoredScene(written.store, restore, options);
    for (const broker of scene.disks.keys()) await scene.start(broker);
    await scene.run(300);
    await scene.setRows({ awaitsRestore: undefined });
    return scene;
  }

  private constructor(source: MemoryObjectStore, restore: TopicRestore, options: RestoreOptions) {
    super({ ...options, config: { "log.cleaner.backoff.ms": "100" } });
    const { point } = restore;
    const tiering = { ...this.topic!.tiering!, generation: OWN_GENERATION };
    this.source = source;
    this.#options = options;
    this.topic = { ...this.topic!, tiering, restore };
    this.rows = this.rows.map((row) => ({ ...row, leaderEpoch: 1000 as LeaderEpoch, awaitsRestore: true }));
    const imported = { point, isPartial: false, unpinnedUntilMs: null, warnings: [], ancestors: [point] };
    this.restore = { ...imported, phase: "restoring", firstProducerId: 0 };
  }

  protected override portsOf({ objectStore, ...ports }: BrokerPorts): BrokerPorts {
    const store = new MemoryObjectStore({ objects: this.source.objects });
    this.clients.push(store);
    this.#options.prepare?.(store);
    return {
      ...ports,
      ...(this.#options.history === "store" && objectStore !== undefined && { objectStore }),
      disk: { ...ports.disk, space: async () => ({ freeBytes: this.freeBytes, sizeBytes: 2 ** 40 }) },
      restore: { store, target: {} },
    };
  }

  /** The latest report of any broker. */
  get progress(): RestoreProgress {
    return this.reports("restoreProgress").findLast(({ stage }) => stage === "copy")!;
  }

  get isReportedAsCopied(): boolean {
    return this.reports("historyCopied").at(-1)?.partitions[0]?.leaderEpoch === this.rows[0]!.leaderEpoch;
  }

  /** Ends the restore as the controller does, and deletes the source. */
  async finish(): Promise<void> {
    const { restore: _, ...topic } = this.topic!;
    this.topic = topic;
    this.source.objects.clear();
    await this.setTopic(this.#options.history === "disks" ? { tiering: { isEnabled: false, epoch: 1 } } : {});
    await this.run(500);
  }
}
