import { assert } from "#base/assert.ts";
import type { Timer } from "#base/clock.ts";
import type { Offset, TimestampMs } from "#base/ids.ts";
import type { MetadataRows } from "#contract/rows.ts";
import type { BrokerStore } from "#contract/tiering.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { probeStore } from "#ports/object-store-probe.ts";
import { CleanerFigures } from "../replication/cleanup/log-cleaner.ts";
import type { RemoteRead, RemoteTier } from "../replication/remote-tier.ts";
import type { Replica } from "../replication/replica.ts";
import type { FoundOffset } from "../storage/read/log-times.ts";
import type { RestartPoint } from "../storage/remote/remote-state.ts";
import type { BackupNeeds } from "./cleanup/needed-objects.ts";
import { MarkedStore } from "../remote/store/marked-store.ts";
import { MeasuredStore } from "../remote/store/measured-store.ts";
import type { RemoteAccess } from "../remote/read/remote-access.ts";
import { StoreHealth } from "../remote/store/store-health.ts";
import type { TieringHost } from "./tiering-host.ts";
import { DEFAULT_TIERING_LIMITS, type TieringLimits } from "../remote/remote-limits.ts";
import { addTieringMetrics } from "./tiering-metrics.ts";
import { TieringParts } from "./tiering-parts.ts";
import type { LedPartition } from "./upload/led-partition.ts";
import type { SegmentRewrite } from "./upload/segment-rewrite.ts";
import type { UploadThrottle } from "../remote/upload/upload-throttle.ts";

/** Full remote segments, retries and a shortage of space do not wait for `remote.log.manager.task.interval.ms`. */
const TICK_MS = 1000;
/** A partition that awaits the store is offline, so new rows bring the next tick forward. */
const AFTER_ROWS_MS = 10;

/** Tiered storage on one broker (docs/adr/0048). A broker without an object store does not load this module. */
export class TieringService implements RemoteTier<Replica> {
  readonly cleanerFigures = new CleanerFigures();
  /** The backup service replaces it, because tiered storage cannot read restore points. */
  backupNeeds: BackupNeeds = async (_backup, objects) => new Set(objects.map(({ key }) => key));
  readonly #host: TieringHost;
  readonly #limits: TieringLimits;
  readonly #store: MarkedStore;
  readonly #health: StoreHealth;
  /** Null until the broker has registered: keys need the cluster id, and stored metadata may be a copy's. */
  #parts: TieringParts | null = null;
  #tick: { readonly timer: Timer; readonly atMs: number } | null = null;
  #roundAtMs = 0;
  #isStopped = false;

  constructor(host: TieringHost, overrides: Partial<TieringLimits> = {}) {
    this.#host = host;
    this.#limits = { ...DEFAULT_TIERING_LIMITS, ...overrides };
    const measured = new MeasuredStore(host.store, { metrics: host.metrics, onError: () => this.#health.suspect() });
    this.#store = new MarkedStore(measured, host, () => this.#health.suspect());
    this.#health = new StoreHealth(host, {
      location: host.store.location,
      limits: this.#limits,
      probe: async (onPutFailed) => {
        const isMarked = await this.#store.check();
        await probeStore(measured, { clusterId: host.session.clusterId, name: host.random.id(), onPutFailed });
        if (!isMarked) await this.#store.mark();
      },
      onChange: () => {
        host.session.hurryHeartbeat();
        this.#tickWithin(0);
      },
      onBug: host.onBug,
    });
    addTieringMetrics(host.metrics, {
      isAvailable: () => this.#health.isUsable,
      partitions: () => this.#parts?.measurePartitions() ?? [],
      figures: () => this.#parts?.figures ?? { badObjects: 0, repairedObjects: 0, cachedBytes: 0 },
    });
  }

  /** The cluster's object store, with metrics of its requests. */
  get ownStore(): ObjectStore {
    return this.#store;
  }

  /** Whether the probe of the object store succeeds. */
  get isStoreUsable(): boolean {
    return this.#health.isUsable;
  }

  /** Also true while the store only rejects uploads, as a full bucket does. */
  get isStoreReadable(): boolean {
    return this.#health.isReadable;
  }

  /** Only after the first registration. */
  get access(): RemoteAccess {
    return this.#started().access;
  }

  /** Backup shares the rate limit of uploads. Only after the first registration. */
  get uploadThrottle(): UploadThrottle {
    return this.#started().uploadThrottle;
  }

  /** For the broker's registration and heartbeats. */
  get report(): BrokerStore {
    const { report, isUsable } = this.#health;
    return isUsable && this.#store.hasSeenMarker ? { ...report, isMarked: true } : report;
  }

  /** The broker has registered. */
  onSession(): void {
    this.#started().purger.refresh();
    this.#health.start();
    this.#tickWithin(0);
  }

  onRows({ topics, partitions, deletions, brokers, brokerConfigs }: MetadataRows): void {
    const { cluster } = this.#host;
    if (topics.length + deletions.length + brokers.length > 0) this.#parts?.purger.refresh();
    const isTiered = ({ topicId }: (typeof partitions)[number]): boolean =>
      cluster.topic(topicId)?.tiering !== undefined;
    const hasNews = topics.length + deletions.length + brokerConfigs.length > 0 || partitions.some(isTiered);
    if (hasNews) this.#tickWithin(AFTER_ROWS_MS);
  }

  read(replica: Replica, from: Offset, limits: { readonly endOffset: Offset; readonly maxBytes: number }): RemoteRead {
    return this.#started().reader.read(replica, from, limits);
  }

  offsetForTimestamp(replica: Replica, timestampMs: TimestampMs): Promise<FoundOffset | null> {
    return this.#started().reader.offsetForTimestamp(replica, timestampMs);
  }

  offsetOfMaxTimestamp(replica: Replica): Promise<FoundOffset | null> {
    return this.#started().reader.offsetOfMaxTimestamp(replica);
  }

  restartPoint(replica: Replica): Promise<RestartPoint> {
    return this.#started().reader.restartPoint(replica);
  }

  keptFrom(replica: Replica): Offset | null {
    return this.#parts?.uploads.get(replica)?.uploader.repair.keptFrom ?? null;
  }

  /** Undefined unless this broker leads the partition, and may upload its records. */
  led(replica: Replica): LedPartition | undefined {
    return this.#parts?.uploads.get(replica);
  }

  /** Null unless this broker leads the tiered partition. The caller must end the rewrite. */
  beginRewrite(replica: Replica): SegmentRewrite | null {
    return this.#parts?.uploads.get(replica)?.uploader.beginRewrite() ?? null;
  }

  /** Does not wait: a request in progress may still take effect, as after a crash. */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#tick?.timer.cancel();
    this.#health.stop();
    this.#parts?.stop();
    this.#store.close();
  }

  #started(): TieringParts {
    const host = this.#host;
    assert(host.session.clusterId !== "", "tiering starts after the first registration");
    this.#parts ??= new TieringParts(
      { ...host, store: this.#store },
      {
        limits: this.#limits,
        cleanerFigures: this.cleanerFigures,
        backupNeeds: (backup, objects) => this.backupNeeds(backup, objects),
        isStoreUsable: () => this.#health.isUsable,
        isStoreReadable: () => this.#health.isReadable,
      },
    );
    return this.#parts;
  }

  #tickWithin(delayMs: number): void {
    const { clock } = this.#host;
    const atMs = clock.monotonic() + delayMs;
    if (this.#isStopped || this.#parts === null || (this.#tick !== null && this.#tick.atMs <= atMs)) return;
    this.#tick?.timer.cancel();
    this.#tick = { atMs, timer: clock.after(delayMs, () => this.#onTick()) };
  }

  #onTick(): void {
    const nowMs = this.#host.clock.monotonic();
    const { remoteTaskIntervalMs } = this.#host.config();
    const isRound = nowMs - this.#roundAtMs >= remoteTaskIntervalMs;
    if (isRound) this.#roundAtMs = nowMs;
    this.#tick = null;
    this.#tickWithin(Math.min(TICK_MS, this.#roundAtMs + remoteTaskIntervalMs - nowMs));
    this.#parts?.tick({ isRound });
  }
}
