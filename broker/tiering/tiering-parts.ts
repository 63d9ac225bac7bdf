import { LimitedLogger } from "#base/limited-logger.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import type { CleanerFigures } from "../replication/cleanup/log-cleaner.ts";
import { BackgroundTask } from "./background-task.ts";
import { GarbageQueue } from "./cleanup/garbage-queue.ts";
import { type BackupNeeds, type Released, unneededAmong } from "./cleanup/needed-objects.ts";
import { Purger } from "./cleanup/purger.ts";
import { RemoteCleaner } from "./compaction/remote-cleaner.ts";
import { ObjectKeys } from "../remote/format/object-keys.ts";
import { OverlayStore } from "../remote/store/overlay-store.ts";
import { ManifestCache } from "../remote/read/manifest-cache.ts";
import type { RemoteAccess } from "../remote/read/remote-access.ts";
import { RemoteReader } from "../remote/read/remote-reader.ts";
import type { TieringHost } from "./tiering-host.ts";
import type { TieringLimits } from "../remote/remote-limits.ts";
import type { MeasuredPartition, TieringFigures } from "./tiering-metrics.ts";
import type { UploadContext } from "./upload/upload-context.ts";
import { UploadThrottle } from "../remote/upload/upload-throttle.ts";
import { Uploads } from "./upload/uploads.ts";

/** 64 random bits keep names short. */
const WRITER_DIGITS = 16;

interface PartsOptions {
  readonly limits: TieringLimits;
  readonly cleanerFigures: CleanerFigures;
  readonly backupNeeds: BackupNeeds;
  isStoreUsable(): boolean;
  isStoreReadable(): boolean;
}

/** The components of tiering that exist from the broker's first registration on. */
export class TieringParts {
  readonly reader: RemoteReader;
  readonly uploads: Uploads;
  readonly purger: Purger;
  readonly #cleaner: RemoteCleaner;
  readonly #host: TieringHost;
  readonly #context: UploadContext;
  readonly #tasks: readonly BackgroundTask[];

  constructor(host: TieringHost, options: PartsOptions) {
    const { limits, isStoreUsable, isStoreReadable } = options;
    const context = contextOf(host, options);
    const { clock, logger, store, keys, manifests, garbage } = context;
    this.#host = host;
    this.#context = context;
    this.uploads = new Uploads(context, { ...host, isStoreUsable });
    this.purger = new Purger(context, host.cluster);
    this.reader = new RemoteReader({
      ...{ store, keys, manifests, clock, logger },
      slices: { run: (...parameters) => host.slices().run(...parameters) },
      bytesPerSecond: () => host.config().remoteFetchBytesPerSecondMax,
      onBadSegment: (replica, segment) => this.uploads.get(replica)?.uploader.repair.add(segment, { isReported: true }),
      onBadManifest: (replica) => this.uploads.get(replica)?.uploader.onBadManifest(),
    });
    this.#cleaner = new RemoteCleaner(host, {
      uploads: this.uploads,
      figures: options.cleanerFigures,
      isStoreUsable,
      admitDownload: (sizeBytes) => this.reader.admitDownload(sizeBytes),
    });
    // Without a controller the broker would not hear of a new generation, which inherits the objects.
    const mayDelete = (): boolean => isStoreReadable() && host.session.isRegistered;
    const task = (isDue: () => boolean, run: () => Promise<void>): BackgroundTask =>
      new BackgroundTask(clock, {
        limits,
        isDue: () => mayDelete() && isDue(),
        run: () => run().then(() => true),
        onError: (error) => {
          if (!isObjectStoreError(error)) host.onBug(error);
          if (isStoreReadable()) logger.warn("cannot delete objects; retrying", { why: String(error) });
        },
      });
    this.#tasks = [
      task(
        () => garbage.isDue,
        () => garbage.deleteDue(),
      ),
      task(
        () => this.purger.isDue,
        () => this.purger.purgeNext(),
      ),
    ];
  }

  get access(): RemoteAccess {
    const { store, keys, manifests } = this.#context;
    return { store, keys, manifests, reader: this.reader };
  }

  get uploadThrottle(): UploadThrottle {
    return this.#context.throttle;
  }

  get figures(): TieringFigures {
    const { badObjects, repairedObjects } = this.#context.figures;
    return { badObjects: badObjects + this.reader.badObjects, repairedObjects, cachedBytes: this.reader.cachedBytes };
  }

  *measurePartitions(): Generator<MeasuredPartition> {
    for (const replica of this.#host.replicas()) {
      if (replica.tiering?.isEnabled !== true) continue;
      const { topic, log, awaitsStore } = replica;
      const uploader = this.uploads.get(replica)?.uploader;
      const leader = uploader && {
        remoteBytes: log.remote?.sizeBytes ?? 0,
        lagBytes: uploader.schedule.backlog.sizeBytes,
        lagMs: uploader.schedule.lagMs,
        badSegments: uploader.repair.count,
      };
      yield { topic, localBytes: log.sizeBytes, awaitsStore, leader };
    }
  }

  tick(occasion: { isRound: boolean }): void {
    this.uploads.tick(occasion);
    this.purger.report();
    this.#cleaner.poke();
    for (const task of this.#tasks) task.poke();
  }

  stop(): void {
    this.uploads.stop();
    this.#cleaner.stop();
    this.reader.close();
  }
}

function contextOf(host: TieringHost, { limits, backupNeeds }: PartsOptions): UploadContext {
  const { me, clock, session, cluster, config, sourcesOf, onBug } = host;
  const keys = new ObjectKeys(session.clusterId);
  const store = new OverlayStore({ own: host.store, source: host.source ?? null, keys, cluster });
  const isBackedUp = (): boolean => cluster.backup?.isEnabled === true;
  const unneeded = (objects: readonly Released[]): Promise<string[]> =>
    unneededAmong({ cluster, keys, location: store.location, backupNeeds }, objects);
  let sequence = 0;
  return {
    ...{ me, clock, store, keys, limits, config, isBackedUp, unneeded, sourcesOf, onBug },
    logger: new LimitedLogger(host),
    manifests: new ManifestCache({ store, keys }),
    garbage: new GarbageQueue({
      clock,
      store,
      unneeded,
      delayMs: () => config().remoteDeleteDelayMs,
      isOwned: ({ topicId, generation }) => cluster.topic(topicId)?.tiering?.generation === generation,
    }),
    throttle: new UploadThrottle(clock, () => config().remoteCopyBytesPerSecondMax),
    writer: host.random.id().slice(-WRITER_DIGITS),
    figures: { badObjects: 0, repairedObjects: 0 },
    nextSequence: () => ++sequence,
    lastSequence: () => sequence,
    report: (report) => session.sendTiering(report),
  };
}
