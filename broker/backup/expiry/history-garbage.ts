import { assert } from "#base/assert.ts";
import { partitionKey, type TopicId } from "#base/ids.ts";
import type { ManifestId } from "../../storage/remote/remote-state.ts";
import { BadObjectError, unlessBad } from "../../remote/format/bad-object.ts";
import type { Manifest } from "../../remote/format/manifest.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import { type FoundObject, listAll } from "../../remote/store/list-all.ts";
import { type NamedInPartition, NamedObjects } from "../catalog/named-objects.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import type { Boundary, GenerationUse } from "./decide/boundary.ts";
import {
  expiredManifestsAndClaims,
  inDeletionOrder,
  type Listing,
  lostSegmentKey,
  mayHaveUnnamedSegments,
  unnamedSegments,
} from "./decide/boundary-rules.ts";
import {
  deletedSegments,
  emptyAnchorCandidate,
  hasUnsettledUpload,
  settledManifests,
  topicsThatLeftTiering,
} from "./decide/log-start-rules.ts";
import type { Retained } from "./retained.ts";

/**
 * Finds the remote segments, manifests and claims that neither the window nor a pin needs. The rules are in `decide/`,
 * and this class downloads what they need.
 */
export class HistoryGarbage {
  /** The kept manifests that are missing or damaged. Each keeps the remote segments that precede it. */
  readonly unreadable: BadObjectError[] = [];
  readonly #backup: StoredBackup;
  readonly #settledMs: number;
  readonly #oldest: ReadonlyMap<string, PartitionBackup>;
  readonly #named: NamedObjects;
  readonly #metadataNames: { readonly oldest: string; readonly newest: string };
  #leftTiering: Promise<ReadonlySet<TopicId>> | null = null;

  constructor(backup: StoredBackup, { oldest, points, settledMs }: Retained) {
    assert(points.includes(oldest), "the oldest restore point is retained");
    this.#backup = backup;
    this.#settledMs = settledMs;
    this.#oldest = new Map(oldest.partitions.map((entry) => [partitionKey(entry), entry]));
    this.#named = new NamedObjects(backup, points);
    const newest = points.reduce((one, other) => (other.timeMs > one.timeMs ? other : one));
    this.#metadataNames = { oldest: oldest.metadata, newest: newest.metadata };
  }

  /**
   * The keys to delete among all `objects` of one partition and generation, manifests last: they explain the remote
   * segments to the next pass after a crash. Rejects with BadObjectError if a tiered partition lacks a remote segment,
   * or if a purged generation depends on unreadable metadata.
   */
  async among(objects: readonly FoundObject[], use: GenerationUse): Promise<string[]> {
    const [partition] = objects;
    assert(partition !== undefined, "a listed generation has an object");
    const entry = this.#oldest.get(partitionKey(partition));
    const boundary = await this.#boundaryOf(objects, use, entry);
    if (boundary !== null) return keysOf(await this.#beforeBoundary({ boundary, objects }));
    // Without an entry, not even the log start of the tiered partition is known.
    return entry === undefined ? [] : keysOf(await this.#belowLogStart(objects, entry));
  }

  /** Null if only the log start decides. `entry` is the partition's entry in the oldest restore point. */
  async #boundaryOf(
    objects: readonly FoundObject[],
    use: GenerationUse,
    entry: PartitionBackup | undefined,
  ): Promise<Boundary | null> {
    const settledMs = this.#settledMs;
    const anchoredAt = (anchor: ManifestId): Boundary => {
      return { kind: "anchored", use, settledMs, anchor, anchorMs: storedMsOf(anchor, objects) };
    };
    const manifest = entry?.history?.manifest;
    if (manifest?.generation === objects[0]!.generation) return anchoredAt(manifest);
    if (use === "tiering") {
      const empty = entry?.history === null ? await this.#emptyAnchor(objects) : null;
      return empty === null ? null : anchoredAt(empty);
    }
    if (entry === undefined) return { kind: "abandoned", use, settledMs };
    if (use === "purged") return (await this.#mayHaveCaughtUp(objects)) ? null : { kind: "abandoned", use, settledMs };
    const tieredMs = await this.#manifestTimeOf(entry);
    return { kind: "unanchored", use, settledMs, leaderEpoch: entry.leaderEpoch, tieredMs };
  }

  async #beforeBoundary(listing: Listing): Promise<FoundObject[]> {
    const partition = listing.objects[0]!;
    const expired = expiredManifestsAndClaims(listing, this.#named.manifestsOf(partition));
    if (expired.length === 0 && !mayHaveUnnamedSegments(listing)) return [];
    const named = await this.#readNamed(partition);
    if (listing.boundary.use === "tiering") {
      const lostKey = lostSegmentKey(listing, { named, entries: this.#named.entriesOf(partition) });
      if (lostKey !== null) throw new BadObjectError(lostKey, "is missing or has the wrong size");
    }
    const { orphans, superseded, undecided } = unnamedSegments(listing, { named, expired });
    const dropped = await this.#namedBy(expired, undecided);
    return inDeletionOrder(listing, { named, segments: [...orphans, ...superseded, ...dropped], expired });
  }

  async #belowLogStart(objects: readonly FoundObject[], entry: PartitionBackup): Promise<FoundObject[]> {
    const settled = settledManifests(objects, this.#settledMs);
    const highest = settled === null ? null : await this.#readIfIntact(settled.highest);
    if (settled === null || highest === null) return [];
    const kept = this.#named.manifestsOf(entry);
    const segmentKeys = new Set<string>();
    const expired: FoundObject[] = [];
    for (const id of settled.earlier) {
      const segments = (await this.#readIfIntact(id))?.segments ?? [];
      const deleted = deletedSegments(segments, { logStart: entry.logStart, highest });
      for (const segment of deleted) segmentKeys.add(this.#backup.historyKeys.segment(entry, segment));
      // A later pass finds the remaining remote segments only through their manifest.
      if (deleted.length === segments.length && !kept.has(id.key)) expired.push(id);
    }
    if (segmentKeys.size === 0 && expired.length === 0) return [];
    const named = await this.#readNamed(objects[0]!);
    // An unreadable manifest keeps the remote segments that precede it, and therefore their manifests too.
    return [...objects.filter(({ key }) => segmentKeys.has(key)), ...expired].filter((one) => !named.has(one));
  }

  /** Whether a later restore point may name a purged generation that the oldest one does not name. */
  async #mayHaveCaughtUp(objects: readonly FoundObject[]): Promise<boolean> {
    if (hasUnsettledUpload(objects, this.#settledMs)) return true;
    this.#leftTiering ??= this.#readLeftTiering();
    return (await this.#leftTiering).has(objects[0]!.topicId);
  }

  async #readLeftTiering(): Promise<ReadonlySet<TopicId>> {
    const names = this.#metadataNames;
    // Without a download, damaged metadata cannot stop the expiry of an idle cluster for ever.
    if (names.oldest === names.newest) return new Set();
    const oldest = await this.#backup.readMetadata({ metadata: names.oldest });
    const newest = await this.#backup.readMetadata({ metadata: names.newest });
    return topicsThatLeftTiering({ oldest, newest });
  }

  /** When the entry's manifest was stored, by the store's clock; −Infinity without one. */
  async #manifestTimeOf(entry: PartitionBackup): Promise<number> {
    const id = entry.history?.manifest;
    if (id === undefined) return -Infinity;
    const { store, historyKeys: keys } = this.#backup;
    return storedMsOf(id, await listAll({ store, keys }, { prefix: keys.manifestsPrefix(entry, id.generation) }));
  }

  async #emptyAnchor(objects: readonly FoundObject[]): Promise<ManifestId | null> {
    const candidate = emptyAnchorCandidate(objects, this.#settledMs);
    if (candidate === null) return null;
    return (await this.#readIfIntact(candidate))?.segments.length === 0 ? candidate : null;
  }

  async #readNamed(partition: FoundObject): Promise<NamedInPartition> {
    const named = await this.#named.of(partition);
    this.unreadable.push(...named.unreadable);
    return named;
  }

  /** Those of `segments` that one of the manifests names. The oldest manifest usually names them all. */
  async #namedBy(manifests: readonly FoundObject[], segments: readonly FoundObject[]): Promise<FoundObject[]> {
    const open = new Set(keysOf(segments));
    for (const id of manifests) {
      if (open.size === 0) break;
      const manifest = id.kind === "manifest" ? await this.#readIfIntact(id) : null;
      for (const segment of manifest?.segments ?? []) open.delete(this.#backup.historyKeys.segment(id, segment));
    }
    return segments.filter(({ key }) => !open.has(key));
  }

  #readIfIntact(id: FoundObject): Promise<Manifest | null> {
    return unlessBad(this.#backup.readManifest(id, id));
  }
}

/** By the store's clock; −Infinity if the manifest is not among `objects`. */
const storedMsOf = (id: ManifestId, objects: readonly FoundObject[]): number =>
  objects.find((one) => isSameManifest(one, id))?.modifiedMs ?? -Infinity;

const keysOf = (objects: readonly FoundObject[]): string[] => objects.map(({ key }) => key);
