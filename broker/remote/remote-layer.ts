import { LimitedLogger } from "#base/limited-logger.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { Replica } from "../replication/replica.ts";
import type { Service } from "../tasks/services.ts";
import { ObjectKeys } from "./format/object-keys.ts";
import { ManifestCache } from "./read/manifest-cache.ts";
import { RemoteReader, type RemoteReaderOptions } from "./read/remote-reader.ts";
import type { RemoteHost } from "./remote-host.ts";
import type { TieringLimits } from "./remote-limits.ts";
import { MarkedStore } from "./store/marked-store.ts";
import { MeasuredStore } from "./store/measured-store.ts";
import { OverlayStore } from "./store/overlay-store.ts";
import { StoreHealth } from "./store/store-health.ts";
import { PendingBytes } from "./upload/pending-bytes.ts";
import { UploadThrottle } from "./upload/upload-throttle.ts";

type RepairHooks = Pick<RemoteReaderOptions<Replica>, "onBadSegment" | "onBadManifest" | "keptFrom">;

export interface RemoteLayerOptions extends RepairHooks {
  /** Undefined if the broker has only a restore source. */
  readonly objectStore: ObjectStore | undefined;
  readonly limits: TieringLimits;
  onHealthChange(): void;
}

/** One broker's access to object stores, which tiering and backup share (docs/adr/0066). */
export class RemoteLayer implements Service {
  /** The cluster's object store; null if the broker has only a restore source. */
  readonly ownStore: MarkedStore | null;
  /** Of `ownStore`. Without one, it is never usable. */
  readonly health: StoreHealth;
  /** `ownStore`, in which the history of restored topics appears too. */
  readonly store: ObjectStore;
  readonly keys: ObjectKeys;
  readonly manifests: ManifestCache;
  readonly reader: RemoteReader;
  readonly throttle: UploadThrottle;
  readonly pending: PendingBytes;
  readonly limits: TieringLimits;
  readonly #source: ObjectStore | null;

  constructor(host: RemoteHost, { objectStore, limits, onHealthChange, ...hooks }: RemoteLayerOptions) {
    const { clock, metrics, cluster, session, config } = host;
    const onError = (): void => this.health.suspect();
    const measured = objectStore && new MeasuredStore(objectStore, { metrics, onError });
    this.limits = limits;
    this.#source = host.restore?.store ?? null;
    this.ownStore = measured === undefined ? null : new MarkedStore(measured, host, onError);
    this.keys = new ObjectKeys(session);
    this.store = new OverlayStore({ own: this.ownStore, source: this.#source, keys: this.keys, cluster });
    this.manifests = new ManifestCache(this);
    this.health = new StoreHealth(host, { store: this.ownStore, limits, onChange: onHealthChange });
    this.throttle = new UploadThrottle(clock, () => config().remoteCopyBytesPerSecondMax);
    this.pending = new PendingBytes(() => config().remotePendingBytesMax);
    const { store, keys, manifests } = this;
    this.reader = new RemoteReader({
      ...{ ...hooks, store, keys, manifests, clock },
      logger: new LimitedLogger(host),
      slices: { run: (...parameters) => host.slices().run(...parameters) },
      bytesPerSecond: () => config().remoteFetchBytesPerSecondMax,
    });
  }

  onSession(): void {
    this.health.start();
  }

  /** Does not wait: a request in progress may still take effect, as after a crash. */
  stop(): void {
    this.reader.close();
    this.#source?.close();
    this.ownStore?.close();
  }
}
