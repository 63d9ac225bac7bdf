import type { Offset, TimestampMs } from "#base/ids.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { TimeSlices } from "#base/time-slices.ts";
import { ObjectStoreError } from "#ports/object-store.ts";
import type { RemoteRead } from "../../replication/remote-tier.ts";
import type { Replica as BrokerReplica } from "../../replication/replica.ts";
import type { FoundOffset } from "../../storage/read/log-times.ts";
import type { RestartPoint } from "../../storage/remote/remote-state.ts";
import { RangeReader, type RangeReaderOptions } from "./range-reader.ts";
import { readFooter } from "./read-footer.ts";
import { type CatalogOptions, type ReadReplica, SegmentCatalog, type SegmentList } from "./segment-catalog.ts";
import { TimeLookup } from "./time-lookup.ts";

const MEMORY_BYTES = 32 * 1024 * 1024;
/** The part of the memory that caches the indexes of remote segments. */
const INDEX_PART = 1 / 8;
/** Each lookup has one block or one footer in memory. */
const LOOKUPS_MAX = 16;
/** Beyond this, lookups fail immediately: their clients have given up by the time a slow store answers. */
const QUEUED_LOOKUPS_MAX = 2048;

export interface RemoteReaderOptions<Replica extends ReadReplica> extends RangeReaderOptions, CatalogOptions<Replica> {
  readonly slices: Pick<TimeSlices, "run">;
  /** See `RemoteTier.keptFrom`. */
  keptFrom?(replica: Replica): Offset | null;
  /** The budget for downloaded records and indexes. Default: 32 MiB. */
  readonly memoryBytes?: number | undefined;
}

/** Implements RemoteTier. Lookups reject with ObjectStoreError. */
export class RemoteReader<Replica extends ReadReplica = BrokerReplica> {
  readonly #options: RemoteReaderOptions<Replica>;
  readonly #catalog: SegmentCatalog<Replica>;
  readonly #ranges: RangeReader<Replica>;
  readonly #lookups = new Semaphore(LOOKUPS_MAX);
  #lookupCount = 0;

  constructor(options: RemoteReaderOptions<Replica>) {
    const { memoryBytes = MEMORY_BYTES } = options;
    this.#options = options;
    this.#catalog = new SegmentCatalog(options, memoryBytes * INDEX_PART);
    this.#ranges = new RangeReader(options, { catalog: this.#catalog, budgetBytes: memoryBytes * (1 - INDEX_PART) });
  }

  /** The memory of downloaded records and indexes, including downloads in progress. */
  get cachedBytes(): number {
    return this.#ranges.cachedBytes + this.#catalog.indexBytes;
  }

  /** The number of objects that reads have found missing or damaged. */
  get badObjects(): number {
    return this.#catalog.badObjects;
  }

  read(replica: Replica, from: Offset, limits: { readonly endOffset: Offset; readonly maxBytes: number }): RemoteRead {
    return this.#ranges.read(replica, from, limits);
  }

  /** Resolves when the rate limit allows a download that does not use the cache. */
  admitDownload(sizeBytes: number): Promise<void> {
    return this.#ranges.admitDownload(sizeBytes);
  }

  offsetForTimestamp(replica: Replica, timestampMs: TimestampMs): Promise<FoundOffset | null> {
    return this.#lookUp(replica, (list) => this.#timeLookup(replica, list).first(timestampMs));
  }

  offsetOfMaxTimestamp(replica: Replica): Promise<FoundOffset | null> {
    return this.#lookUp(replica, (list) => this.#timeLookup(replica, list).newest());
  }

  #timeLookup(replica: Replica, list: SegmentList): TimeLookup<Replica> {
    const { store, slices } = this.#options;
    return new TimeLookup({ store, slices, catalog: this.#catalog }, replica, list);
  }

  restartPoint(replica: Replica): Promise<RestartPoint> {
    return this.#lookUp(replica, async ({ manifest, remote }) => {
      const { store, keys } = this.#options;
      const segment = manifest.segments.findLast(({ endOffset }) => endOffset <= remote.endOffset);
      if (segment === undefined || segment.endOffset < replica.log.localStart) {
        throw new ObjectStoreError("Unavailable", "no remote segment ends at or above the local log start");
      }
      const { logStart } = replica.log;
      const { producerSnapshot } = await readFooter(store, { key: keys.segment(replica, segment), segment });
      return { offset: segment.endOffset, logStart, remote, producerSnapshot };
    });
  }

  keptFrom(replica: Replica): Offset | null {
    return this.#options.keptFrom?.(replica) ?? null;
  }

  async #lookUp<Result>(replica: Replica, find: (list: SegmentList) => Promise<Result>): Promise<Result> {
    if (this.#lookupCount >= QUEUED_LOOKUPS_MAX) {
      throw new ObjectStoreError("Unavailable", "too many lookups are waiting for the object store");
    }
    this.#lookupCount++;
    try {
      return await this.#lookups.pass(() => this.#catalog.withManifest(replica, find));
    } finally {
      this.#lookupCount--;
    }
  }

  close(): void {
    this.#ranges.close();
  }
}
