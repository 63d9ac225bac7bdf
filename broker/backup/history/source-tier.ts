import { assert } from "#base/assert.ts";
import type { Offset, TimestampMs } from "#base/ids.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import type { RemoteRead, RemoteTier } from "../../replication/remote-tier.ts";
import type { Replica } from "../../replication/replica.ts";
import type { FoundOffset } from "../../storage/read/log-times.ts";
import type { RestartPoint } from "../../storage/remote/remote-state.ts";
import { ObjectKeys } from "../../remote/format/object-keys.ts";
import { OverlayStore } from "../../remote/store/overlay-store.ts";
import { ManifestCache } from "../../remote/read/manifest-cache.ts";
import type { RemoteAccess } from "../../remote/read/remote-access.ts";
import { RemoteReader } from "../../remote/read/remote-reader.ts";
import type { BackupHost } from "../backup-host.ts";

type SourceHost = Pick<BackupHost, "clock" | "logger" | "restore" | "cluster" | "session" | "slices" | "config">;

/** Serves the history of restored topics on a broker that has a source, but no object store of its own. */
export class SourceTier implements RemoteTier<Replica> {
  readonly #host: SourceHost;
  /** Null until its first use: keys need the cluster id. */
  #access: RemoteAccess | null = null;

  constructor(host: SourceHost) {
    this.#host = host;
  }

  get access(): RemoteAccess {
    this.#access ??= accessOf(this.#host);
    return this.#access;
  }

  read(replica: Replica, from: Offset, limits: { readonly endOffset: Offset; readonly maxBytes: number }): RemoteRead {
    return this.access.reader.read(replica, from, limits);
  }

  offsetForTimestamp(replica: Replica, timestampMs: TimestampMs): Promise<FoundOffset | null> {
    return this.access.reader.offsetForTimestamp(replica, timestampMs);
  }

  offsetOfMaxTimestamp(replica: Replica): Promise<FoundOffset | null> {
    return this.access.reader.offsetOfMaxTimestamp(replica);
  }

  restartPoint(replica: Replica): Promise<RestartPoint> {
    return this.access.reader.restartPoint(replica);
  }

  stop(): void {
    this.#access?.reader.close();
  }
}

function accessOf(host: SourceHost): RemoteAccess {
  const { clock, cluster, session, restore } = host;
  assert(session.clusterId !== "", "history is read after the first registration");
  const keys = new ObjectKeys(session.clusterId);
  const store = new OverlayStore({ own: null, source: restore?.store ?? null, keys, cluster });
  const manifests = new ManifestCache({ store, keys });
  const reader = new RemoteReader({
    ...{ store, keys, manifests, clock },
    logger: new LimitedLogger(host),
    slices: { run: (...parameters) => host.slices().run(...parameters) },
    bytesPerSecond: () => host.config().remoteFetchBytesPerSecondMax,
    // Nothing repairs the source's objects. The copy of history finds them too, and reports them.
    onBadSegment: () => {},
    onBadManifest: () => {},
  });
  return { store, keys, manifests, reader };
}
