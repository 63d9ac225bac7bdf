import { LRUCache } from "lru-cache/raw";
import { NO_EPOCH, type Offset, partitionKey } from "#base/ids.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { ManifestId, RemoteState } from "../../storage/remote/remote-state.ts";
import { BadObjectError, DOWNLOAD_ATTEMPTS } from "../format/bad-object.ts";
import { epochAt, type Manifest } from "../format/manifest.ts";
import { decodeManifest } from "../format/manifest-codec.ts";
import { compareNames, isSameManifest, type ObjectKeys, type PartitionRef } from "../format/object-keys.ts";
import { listAll, manifestsAmong } from "../store/list-all.ts";

/** An entry takes about 200 bytes. */
const ENTRIES_MAX = 32_768;
/** What a manifest without remote segments counts as. */
const MANIFEST_ENTRIES = 4;
/** The newest manifests that are tried in place of a missing one. */
const SUBSTITUTES_MAX = 3;

export interface TieredPartition extends PartitionRef {
  readonly log: { readonly remote: RemoteState | null };
}

export interface ManifestCacheOptions {
  readonly store: ObjectStore;
  readonly keys: ObjectKeys;
  /** The limit on the remote segments and leader epochs of all cached manifests. */
  readonly entriesMax?: number | undefined;
}

/** The fields of a manifest that identify its records. */
export type ManifestHistory = Pick<Manifest, "tieringEpoch" | "cleanedEnd" | "endOffset" | "epochs">;

interface Cached {
  readonly manifest: Manifest;
  /** The id that was asked for. It differs from the manifest's if that one is a substitute. */
  readonly wanted: ManifestId;
}

const entriesOf = ({ segments, epochs }: Manifest): number => MANIFEST_ENTRIES + segments.length + epochs.length;

/** One manifest for each recently used partition. The one that was added last is kept whatever its size. */
export class ManifestCache {
  readonly #options: ManifestCacheOptions;
  readonly #cached: LRUCache<string, Cached>;
  /** By the key of the manifest. */
  readonly #loading = new Map<string, Promise<Manifest | null>>();

  constructor(options: ManifestCacheOptions) {
    this.#options = options;
    const maxSize = options.entriesMax ?? ENTRIES_MAX;
    // The cache does not store an entry that counts as more than its maximum size.
    this.#cached = new LRUCache({ maxSize, sizeCalculation: ({ manifest }) => Math.min(entriesOf(manifest), maxSize) });
  }

  /** The cached manifest of the partition, whichever it is. */
  peek(partition: PartitionRef): Manifest | null {
    return this.#cached.get(partitionKey(partition))?.manifest ?? null;
  }

  /** What `load` would return without a request; otherwise null. */
  current(replica: TieredPartition): Manifest | null {
    const { remote } = replica.log;
    const cached = this.#cached.get(partitionKey(replica));
    if (remote === null || cached === undefined) return null;
    const { manifest, wanted } = cached;
    if (isSameManifest(wanted, remote.manifest)) return manifest;
    // The leader has confirmed a manifest, and has not stored its summary yet.
    const isNewer =
      manifest.id.generation === remote.manifest.generation && compareNames(manifest.id, remote.manifest) > 0;
    return isNewer && agreesWith(manifest, remote) ? manifest : null;
  }

  /**
   * The manifest that the replica's RemoteState names, or a newer one from `put`. If that object is missing or damaged,
   * the result is the newest listed manifest that agrees with the state, which may be unconfirmed or end earlier: a
   * writer must compare ids. Null if the replica has no RemoteState. Rejects with ObjectStoreError.
   */
  async load(replica: TieredPartition): Promise<Manifest | null> {
    const { remote } = replica.log;
    if (remote === null) return null;
    const current = this.current(replica);
    if (current !== null) return current;
    const key = this.#options.keys.manifest(replica, remote.manifest);
    const loading = this.#loading.get(key) ?? this.#download(replica, remote).finally(() => this.#loading.delete(key));
    this.#loading.set(key, loading);
    const manifest = await loading;
    if (manifest === null) throw new BadObjectError(key, "is missing or damaged");
    return manifest;
  }

  /** Caches a confirmed manifest. */
  put(partition: PartitionRef, manifest: Manifest): void {
    this.#cached.set(partitionKey(partition), { manifest, wanted: manifest.id });
  }

  forget(partition: PartitionRef): void {
    this.#cached.delete(partitionKey(partition));
  }

  /** Downloads exactly this manifest, and does not cache it. Rejects with ObjectStoreError. */
  async get(partition: PartitionRef, id: ManifestId): Promise<Manifest | "missing" | "damaged"> {
    const { store, keys } = this.#options;
    const bytes = await store.get(keys.manifest(partition, id));
    if (bytes === null) return "missing";
    const manifest = decodeManifest(bytes);
    return manifest !== null && isSameManifest(manifest.id, id) ? manifest : "damaged";
  }

  /** Like `get`, but from the cache if possible, and with retries: a leader loses the entries of a bad manifest. */
  async read(partition: PartitionRef, id: ManifestId): Promise<Manifest | "missing" | "damaged"> {
    const cached = this.peek(partition);
    if (cached !== null && isSameManifest(cached.id, id)) return cached;
    for (let attempt = 1; ; attempt++) {
      const manifest = await this.get(partition, id);
      if (manifest !== "damaged" || attempt === DOWNLOAD_ATTEMPTS) return manifest;
    }
  }

  async #download(replica: TieredPartition, remote: RemoteState): Promise<Manifest | null> {
    const named = await this.get(replica, remote.manifest);
    const manifest = typeof named === "string" ? await this.#substitute(replica, remote) : named;
    // `put` may have added a newer manifest in the meantime.
    if (manifest !== null && this.current(replica) === null) {
      this.#cached.set(partitionKey(replica), { manifest, wanted: remote.manifest });
    }
    return manifest;
  }

  /** A follower may not have heard of the manifest that replaced the one it knows. */
  async #substitute(partition: PartitionRef, remote: RemoteState): Promise<Manifest | null> {
    const prefix = this.#options.keys.manifestsPrefix(partition, remote.manifest.generation);
    const listed = manifestsAmong(await listAll(this.#options, { prefix }));
    const others = listed.filter((id) => !isSameManifest(id, remote.manifest));
    for (const id of others.slice(-SUBSTITUTES_MAX).reverse()) {
      const manifest = await this.get(partition, id);
      if (typeof manifest !== "string" && agreesWith(manifest, remote)) return manifest;
    }
    return null;
  }
}

/** Whether the manifest may serve the offsets that it shares with `remote`, although `remote` names another one. */
export function agreesWith(manifest: ManifestHistory, remote: RemoteState): boolean {
  if (manifest.tieringEpoch !== remote.tieringEpoch) return false;
  // An earlier compaction may have values whose tombstones are gone. One that went beyond the state's end may have used
  // records that only a copy of the cluster has.
  if (manifest.cleanedEnd < remote.cleanedEnd || manifest.cleanedEnd > remote.endOffset) return false;
  const last = (Math.min(manifest.endOffset, remote.endOffset) - 1) as Offset;
  const epoch = epochAt(manifest.epochs, last);
  // Logs that have the same leader epoch at an offset are equal up to that offset.
  return epoch !== NO_EPOCH && epoch === epochAt(remote.epochs, last);
}
