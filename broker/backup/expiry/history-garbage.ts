import { partitionKey } from "#base/ids.ts";
import type { ManifestId } from "../../storage/remote/remote-state.ts";
import { BadObjectError, unlessBad } from "../../remote/format/bad-object.ts";
import type { Manifest, RemoteSegment } from "../../remote/format/manifest.ts";
import { compareNames, isSameManifest } from "../../remote/format/object-keys.ts";
import { type FoundObject, listAll } from "../../remote/store/list-all.ts";
import { type NamedInPartition, NamedObjects } from "../catalog/named-objects.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import { PERIOD_MAX_MS, type Retained, SETTLE_MAX_MS } from "./retained.ts";

/** Who writes a generation of a topic: its leaders for tiered storage or for backup, or no broker any more. */
export type GenerationUse = "tiering" | "backup" | "purged";

/** Finds the remote segments, manifests and claims that neither the window nor a pin needs. */
export class HistoryGarbage {
  /** The kept manifests that are missing or damaged. Each keeps the remote segments that precede it. */
  readonly unreadable: BadObjectError[] = [];
  readonly #backup: StoredBackup;
  readonly #settledMs: number;
  readonly #oldest: ReadonlyMap<string, PartitionBackup>;
  readonly #named: NamedObjects;

  constructor(backup: StoredBackup, { oldest, points, settledMs }: Retained) {
    this.#backup = backup;
    this.#settledMs = settledMs;
    this.#oldest = new Map(oldest.partitions.map((entry) => [partitionKey(entry), entry]));
    this.#named = new NamedObjects(backup, points);
  }

  /**
   * The keys to delete among all `objects` of one partition and generation, manifests last: they explain the remote
   * segments to the next pass after a crash. Rejects with BadObjectError if a tiered partition lacks a remote segment.
   */
  async among(objects: readonly FoundObject[], use: GenerationUse): Promise<string[]> {
    const partition = objects[0]!;
    const entry = this.#oldest.get(partitionKey(partition));
    let anchor = entry?.history?.manifest.generation === partition.generation ? entry.history.manifest : null;
    if (use === "tiering" && entry?.history === null) anchor = await this.#emptyManifest(objects);
    const kept = this.#named.manifestsOf(partition);
    if (anchor === null && use === "tiering")
      return entry === undefined ? [] : await this.#belowLogStart(objects, entry);
    const anchorMs = objects.find((one) => anchor !== null && isSameManifest(one, anchor))?.modifiedMs ?? -Infinity;
    const isSettled = ({ modifiedMs }: FoundObject): boolean => modifiedMs < this.#settledMs;
    const isAbandoned = anchor === null && (entry === undefined || use === "purged");
    // A leader may still add its own remote segment to a manifest, however long ago it uploaded it.
    const endedBelow = isAbandoned ? Infinity : (anchor ?? entry!).leaderEpoch;
    const precedes = (one: FoundObject): boolean =>
      anchor !== null && isBefore(one, anchor, Math.min(anchorMs, this.#settledMs));
    // A leader discards its unfinished history when it takes a manifest of tiered storage.
    const tieredMs = use === "backup" && anchor === null ? await this.#manifestTimeOf(entry) : -Infinity;
    const isDiscarded = (one: FoundObject): boolean => one.leaderEpoch === endedBelow && one.modifiedMs < tieredMs;
    const isOfEndedTerm = (one: FoundObject): boolean =>
      isSettled(one) &&
      (one.leaderEpoch < endedBelow || isDiscarded(one) || (one.writer !== anchor?.writer && precedes(one)));
    const isExpired = (one: FoundObject): boolean => {
      // Only the purger knows when the claims of a purged generation no longer fence a leader.
      if (one.kind === "claim") return use !== "purged" && isOfEndedTerm(one);
      return anchor === null ? isSettled(one) : precedes(one);
    };
    const expired = objects.filter((one) => one.kind !== "segment" && !kept.has(one.key) && isExpired(one));
    // An earlier leader's last uploads may settle only after the last manifest has expired.
    const isLate = (one: FoundObject): boolean => isOfEndedTerm(one) && one.modifiedMs > anchorMs - SETTLE_MAX_MS;
    // A manifest may follow an abandoned upload without replacing an earlier manifest. Only the first passes that keep
    // the manifest check that, so that an idle partition needs no downloads.
    const isNewAnchor = use === "backup" && anchorMs > this.#settledMs - 2 * PERIOD_MAX_MS;
    const isUnchanged = expired.length === 0 && !isNewAnchor;
    if (isUnchanged && anchor !== null && !objects.some(isLate)) return [];
    const unnamed = new Map(objects.filter(({ kind }) => kind === "segment").map((one) => [one.key, one]));
    if (isUnchanged && !unnamed.values().some(isOfEndedTerm)) return [];
    const named = await this.#readNamed(partition);
    if (use === "tiering") this.#requireStored(partition, { named: named.segments, stored: unnamed });
    for (const one of unnamed.values()) if (named.has(one)) unnamed.delete(one.key);
    const orphans = [...unnamed.values()].filter(isOfEndedTerm);
    const older = [...unnamed.values()].filter((one) => anchor === null || precedes(one));
    const ofLiveTerm = older.filter((one) => !isOfEndedTerm(one));
    // Backup has no rewrites beside its uploads, so a manifest names every earlier upload that was not abandoned.
    const last = use === "backup" ? (anchor ?? expired.at(-1)) : undefined;
    const isSuperseded = (one: FoundObject): boolean => one.writer === last?.writer && compareNames(one, last) < 0;
    const others = ofLiveTerm.filter((one) => !isSuperseded(one));
    const dropped = [...ofLiveTerm.filter(isSuperseded), ...(await this.#namedBy(expired, others))];
    // The manifests before an unreadable one stay, because a later pass finds their remote segments only through them.
    return keysOf([...orphans, ...dropped, ...expired.filter((one) => !named.has(one))]);
  }

  /** When the entry's manifest was stored, by the store's clock; −Infinity without one. */
  async #manifestTimeOf(entry: PartitionBackup | undefined): Promise<number> {
    const id = entry?.history?.manifest;
    if (entry === undefined || id === undefined) return -Infinity;
    const { store, historyKeys: keys } = this.#backup;
    const manifests = await listAll({ store, keys }, { prefix: keys.manifestsPrefix(entry, id.generation) });
    return manifests.find((one) => isSameManifest(one, id))?.modifiedMs ?? -Infinity;
  }

  /** The highest manifest, if it has no remote segments. No entry names it, but every later leader continues it. */
  async #emptyManifest(objects: readonly FoundObject[]): Promise<ManifestId | null> {
    const last = objects.findLast(({ kind }) => kind !== "segment");
    if (last?.kind !== "manifest" || last.modifiedMs >= this.#settledMs) return null;
    // Within one leader epoch, `#belowLogStart` finds everything, and downloads nothing for an idle partition.
    if (objects.every(({ leaderEpoch }) => leaderEpoch === last.leaderEpoch)) return null;
    return (await this.#readIfIntact(last))?.segments.length === 0 ? last : null;
  }

  async #readNamed(partition: FoundObject): Promise<NamedInPartition> {
    const named = await this.#named.of(partition);
    this.unreadable.push(...named.unreadable);
    return named;
  }

  /** An object that no manifest names may be the last copy of a missing remote segment's records (docs/adr/0048). */
  #requireStored(
    partition: FoundObject,
    { named, stored }: { named: ReadonlyMap<string, RemoteSegment>; stored: ReadonlyMap<string, FoundObject> },
  ): void {
    const logStart = Math.max(...this.#named.entriesOf(partition).map((entry) => entry.logStart));
    for (const [key, { generation, endOffset, sizeBytes, footerBytes }] of named) {
      if (generation !== partition.generation || endOffset <= logStart) continue;
      if (stored.get(key)?.sizeBytes !== sizeBytes + footerBytes)
        throw new BadObjectError(key, "is missing or has the wrong size");
    }
  }

  /**
   * For a tiered partition whose entry names no manifest of tiered storage, because its remote segments have expired
   * or its uploads are stopped. It is unknown which manifest is confirmed, so only deleted records count as garbage.
   */
  async #belowLogStart(objects: readonly FoundObject[], entry: PartitionBackup): Promise<string[]> {
    const settled = objects.filter(({ kind, modifiedMs }) => kind === "manifest" && modifiedMs < this.#settledMs);
    const kept = this.#named.manifestsOf(entry);
    const segmentKeys = new Set<string>();
    const manifestKeys: string[] = [];
    // The highest manifest stays, and decides: the leader may not have removed its expired remote segments yet.
    const highest = settled.length < 2 ? null : await this.#readIfIntact(settled.at(-1)!);
    if (highest === null) return [];
    const belowOffset = Math.min(entry.logStart, highest.segments[0]?.baseOffset ?? highest.endOffset);
    for (const id of settled.slice(0, -1)) {
      const segments = (await this.#readIfIntact(id))?.segments ?? [];
      const deleted = segments.filter(({ endOffset }) => endOffset <= belowOffset);
      for (const segment of deleted) segmentKeys.add(this.#backup.historyKeys.segment(entry, segment));
      if (deleted.length === segments.length && !kept.has(id.key)) manifestKeys.push(id.key);
    }
    if (segmentKeys.size === 0) return manifestKeys;
    const named = await this.#readNamed(objects[0]!);
    return [...keysOf(objects.filter((one) => segmentKeys.has(one.key) && !named.has(one))), ...manifestKeys];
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

/** In 0.2.0, backup that is turned off and on gets a new writer in the same leader epoch, with sequences from 1. */
const isBefore = (one: FoundObject, anchor: ManifestId, anchorMs: number): boolean =>
  one.leaderEpoch === anchor.leaderEpoch && one.writer !== anchor.writer
    ? one.modifiedMs < anchorMs
    : compareNames(one, anchor) < 0;

const keysOf = (objects: readonly FoundObject[]): string[] => objects.map(({ key }) => key);
