import { LRUCache } from "lru-cache/raw";
import type { Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { type ObjectStore, ObjectStoreError } from "#ports/object-store.ts";
import type { RemoteState } from "../../storage/remote/remote-state.ts";
import { BadObjectError, isBadObjectError } from "../format/bad-object.ts";
import type { SegmentIndex } from "../format/footer-codec.ts";
import type { Manifest, RemoteSegment } from "../format/manifest.ts";
import type { ObjectKeys, PartitionRef } from "../format/object-keys.ts";
import { agreesWith, type ManifestCache } from "./manifest-cache.ts";
import { readIndex } from "./read-footer.ts";

/** The number of bad objects that are remembered, so that each is logged and counted once. */
const REPORTED_MAX = 1000;

/** The part of a replica that reads from the object store use. */
export interface ReadReplica extends PartitionRef {
  readonly topic: string;
  readonly log: { readonly remote: RemoteState | null; readonly logStart: Offset; readonly localStart: Offset };
  notify(): void;
}

export interface CatalogOptions<Replica extends ReadReplica> {
  readonly store: ObjectStore;
  readonly keys: ObjectKeys;
  readonly manifests: ManifestCache;
  readonly logger: Logger;
  /** The object is missing or damaged, and the current manifest names it. Called for every failed read. */
  onBadSegment(replica: Replica, segment: RemoteSegment): void;
  /** The manifest of the replica's RemoteState is missing or damaged, and no other manifest can replace it. */
  onBadManifest(replica: Replica): void;
}

/** The remote segments of a partition, as one attempt of a read sees them. */
export interface SegmentList {
  readonly remote: RemoteState;
  readonly manifest: Manifest;
}

export interface IndexedSegment {
  readonly key: string;
  readonly index: SegmentIndex;
}

const indexBytesOf = ({ endOffsets, aborted }: SegmentIndex): number =>
  512 + 8 * (4 * endOffsets.length + aborted.length);

/** Finds and caches the indexes of remote segments, and tells bad objects from those that were replaced. */
export class SegmentCatalog<Replica extends ReadReplica> {
  /** The number of objects that were found missing or damaged. */
  badObjects = 0;
  readonly #options: CatalogOptions<Replica>;
  readonly #indexes: LRUCache<string, SegmentIndex>;
  readonly #loading = new Map<string, Promise<SegmentIndex>>();
  readonly #reported = new Set<string>();

  constructor(options: CatalogOptions<Replica>, indexBytesMax: number) {
    this.#options = options;
    // The newest index is kept whatever its size, or each read of its segment would download it again.
    const sizeCalculation = (index: SegmentIndex): number => Math.min(indexBytesOf(index), indexBytesMax);
    this.#indexes = new LRUCache({ maxSize: indexBytesMax, sizeCalculation });
  }

  get indexBytes(): number {
    return this.#indexes.calculatedSize;
  }

  /**
   * Runs `read` with a manifest. If an object is missing or damaged, it runs `read` again with a reloaded manifest:
   * retention or compaction may have removed the object. `covering`: any valid manifest with this offset will do.
   */
  async withManifest<Result>(
    replica: Replica,
    read: (list: SegmentList) => Promise<Result>,
    covering?: Offset,
  ): Promise<Result> {
    let manifest: Manifest | null = null;
    for (let isRetry = false; ; isRetry = true) {
      try {
        const list = await this.#listOf(replica, covering);
        manifest = list.manifest;
        return await read(list);
      } catch (error) {
        if (!isBadObjectError(error)) throw error;
        if (isRetry) {
          this.#report(replica, error, manifest);
          throw error;
        }
        this.#options.manifests.forget(replica);
      }
    }
  }

  async #listOf(replica: Replica, covering: Offset | undefined): Promise<SegmentList> {
    const { manifests } = this.#options;
    const { remote } = replica.log;
    if (remote === null) throw new ObjectStoreError("Unavailable", "the partition has no remote segments");
    // A follower's state changes with every upload, which must not interrupt a read of older records.
    const cached = covering === undefined ? null : manifests.peek(replica);
    const isUsable = cached !== null && segmentAt(cached, covering!) !== undefined && agreesWith(cached, remote);
    return { remote, manifest: isUsable ? cached : (await manifests.load(replica))! };
  }

  /** Throws BadObjectError if the manifest lacks the offset. */
  segmentAt(replica: Replica, { manifest, remote }: SegmentList, offset: Offset): RemoteSegment {
    const segment = segmentAt(manifest, offset);
    if (segment !== undefined) return segment;
    // A follower may not have heard of the manifest's log start yet.
    if (offset < replica.log.logStart || offset < manifest.logStart) {
      throw new ObjectStoreError("Unavailable", `offset ${offset} was deleted`);
    }
    const key = this.#options.keys.manifest(replica, remote.manifest);
    throw new BadObjectError(key, `is missing, is damaged or lacks offset ${offset}`);
  }

  async indexOf(replica: Replica, segment: RemoteSegment): Promise<IndexedSegment> {
    const key = this.#options.keys.segment(replica, segment);
    const cached = this.#indexes.get(key);
    if (cached !== undefined) return { key, index: cached };
    const loading = this.#loading.get(key) ?? this.#load(key, segment).finally(() => this.#loading.delete(key));
    this.#loading.set(key, loading);
    return { key, index: await loading };
  }

  async #load(key: string, segment: RemoteSegment): Promise<SegmentIndex> {
    const index = await readIndex(this.#options.store, { key, segment });
    this.#indexes.set(key, index);
    return index;
  }

  #report(replica: Replica, { key, message }: BadObjectError, manifest: Manifest | null): void {
    const { keys, logger } = this.#options;
    const named = keys.parse(key);
    const isNamed = ({ name, generation }: RemoteSegment) => name === named?.name && generation === named.generation;
    const segment = named?.kind === "segment" ? manifest?.segments.find(isNamed) : undefined;
    if (segment !== undefined && segment.endOffset <= replica.log.logStart) return;
    if (!this.#reported.has(key)) {
      if (this.#reported.size >= REPORTED_MAX) this.#reported.clear();
      this.#reported.add(key);
      this.badObjects++;
      const { topic, partition } = replica;
      const offsets = segment === undefined ? {} : { offsets: `${segment.baseOffset}-${segment.endOffset - 1}` };
      logger.error("cannot read an object of a tiered partition", { topic, partition, ...offsets, why: message });
    }
    if (segment === undefined) this.#options.onBadManifest(replica);
    else this.#options.onBadSegment(replica, segment);
  }
}

function segmentAt({ segments }: Manifest, offset: Offset): RemoteSegment | undefined {
  let low = 0;
  let high = segments.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (segments[middle]!.endOffset <= offset) low = middle + 1;
    else high = middle;
  }
  const segment = segments[low];
  return segment !== undefined && segment.baseOffset <= offset ? segment : undefined;
}
