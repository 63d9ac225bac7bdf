import type { MetadataRows } from "#contract/rows.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import type { PartitionCopy } from "../remote/partition-copy.ts";
import type { RemoteLayer } from "../remote/remote-layer.ts";
import { CleanerFigures } from "../replication/cleanup/log-cleaner.ts";
import type { Replica } from "../replication/replica.ts";
import type { Service } from "../tasks/services.ts";
import type { Task } from "../tasks/task.ts";
import type { BackupNeeds } from "./cleanup/needed-objects.ts";
import { Purger } from "./cleanup/purger.ts";
import { RemoteCleaner } from "./compaction/remote-cleaner.ts";
import { StoreCopy } from "./compaction/store-copy.ts";
import { addTieringMetrics, type MeasuredPartition } from "./tiering-metrics.ts";
import type { PartitionUploader } from "./upload/partition-uploader.ts";
import { newUploadContext, type TieringHost, type UploadContext } from "./upload/upload-context.ts";
import { Uploads } from "./upload/uploads.ts";

/** Full remote segments, retries and a shortage of space do not wait for `remote.log.manager.task.interval.ms`. */
const TICK_MS = 1000;
/** A partition that awaits the store is offline, so new rows bring the next tick forward. */
const AFTER_ROWS_MS = 10;

/** Tiered storage on one broker that has an object store (docs/adr/0048). */
export class TieringService implements Service {
  readonly cleanerFigures = new CleanerFigures();
  readonly #context: UploadContext;
  readonly #uploads: Uploads;
  readonly #purger: Purger;
  readonly #cleaner: RemoteCleaner;
  readonly #deletions: readonly Task[];
  readonly #ticker: Task;
  #roundAtMs = 0;
  /** Nothing runs before the first registration: keys need the cluster id, and stored metadata may be a copy's. */
  #isActive = false;

  constructor(host: TieringHost, remote: RemoteLayer, backupNeeds: BackupNeeds) {
    const context = newUploadContext(host, remote, backupNeeds);
    const { garbage, figures, reader } = context;
    this.#context = context;
    this.#ticker = host.tasks.add({ isDue: () => this.#isActive, step: () => this.#onTick() });
    this.#uploads = new Uploads(context);
    this.#purger = new Purger(context);
    this.#cleaner = new RemoteCleaner(context, { uploads: this.#uploads, figures: this.cleanerFigures });
    this.#deletions = [
      this.#deletionTask(garbage, () => garbage.deleteDue()),
      this.#deletionTask(this.#purger, () => this.#purger.purgeNext()),
    ];
    addTieringMetrics(host.metrics, {
      isAvailable: () => remote.health.isUsable,
      partitions: () => this.#measurePartitions(),
      figures: () => ({
        ...figures,
        badObjects: figures.badObjects + reader.badObjects,
        cachedBytes: reader.cachedBytes,
      }),
    });
  }

  onSession(): void {
    this.#isActive = true;
    this.#purger.refresh();
    this.#context.reports.resend();
    this.#ticker.wakeWithin(0);
  }

  onRows({ topics, partitions, deletions, brokers, brokerConfigs }: MetadataRows): void {
    const { cluster } = this.#context;
    if (topics.length + deletions.length + brokers.length > 0) this.#purger.refresh();
    const isTiered = ({ topicId }: (typeof partitions)[number]): boolean =>
      cluster.topic(topicId)?.tiering !== undefined;
    const hasNews = topics.length + deletions.length + brokerConfigs.length > 0 || partitions.some(isTiered);
    if (hasNews) this.#ticker.wakeWithin(AFTER_ROWS_MS);
  }

  onHealthChange(): void {
    this.#ticker.wakeWithin(0);
  }

  /** Undefined unless this broker leads the partition, and may upload its records. */
  uploaderOf(replica: Replica): PartitionUploader | undefined {
    return this.#isActive ? this.#uploads.get(replica)?.uploader : undefined;
  }

  hurry(replica: Replica): void {
    this.uploaderOf(replica)?.schedule.hurry();
  }

  copyHistory(replica: Replica, checkSpace: (scratchBytes: number) => Promise<void>): PartitionCopy | null {
    const led = this.#uploads.get(replica);
    return led === undefined ? null : new StoreCopy(led, checkSpace);
  }

  /** Does not wait: a request in progress may still take effect, as after a crash. */
  stop(): void {
    this.#isActive = false;
    this.#uploads.stop();
    this.#cleaner.stop();
  }

  #deletionTask(queue: { readonly isDue: boolean }, step: () => Promise<void>): Task {
    const { tasks, limits, health, session, logger, onBug } = this.#context;
    return tasks.addPolled(limits.backoff, {
      // Without a controller the broker would not hear of a new generation, which inherits the objects.
      isDue: () => health.isReadable && session.isRegistered && queue.isDue,
      step,
      onError: (error) => {
        if (!isObjectStoreError(error)) onBug(error);
        if (health.isReadable) logger.warn("cannot delete objects; retrying", { why: String(error) });
      },
    });
  }

  *#measurePartitions(): Generator<MeasuredPartition> {
    for (const replica of this.#context.replicas()) {
      if (replica.tiering?.isEnabled !== true) continue;
      const { topic, log, state } = replica;
      const uploader = this.uploaderOf(replica);
      const leader = uploader && {
        remoteBytes: log.remote?.sizeBytes ?? 0,
        lagBytes: uploader.schedule.backlog.sizeBytes,
        lagMs: uploader.schedule.lagMs,
        badSegments: uploader.repair.count,
      };
      yield { topic, localBytes: log.sizeBytes, isCheckingStore: state === "checkingStore", leader };
    }
  }

  #onTick(): void {
    const nowMs = this.#context.clock.monotonic();
    const { remoteTaskIntervalMs } = this.#context.config();
    const isRound = nowMs - this.#roundAtMs >= remoteTaskIntervalMs;
    if (isRound) this.#roundAtMs = nowMs;
    this.#ticker.wakeWithin(Math.min(TICK_MS, this.#roundAtMs + remoteTaskIntervalMs - nowMs));
    this.#uploads.tick({ isRound });
    this.#cleaner.task.wake();
    for (const task of this.#deletions) task.wake();
  }
}
