import { partitionKey } from "#base/ids.ts";
import { isBadObjectError } from "../../tiering/format/bad-object.ts";
import type { Manifest } from "../../tiering/format/manifest.ts";
import { compareNames } from "../../tiering/format/object-keys.ts";
import type { FoundObject } from "../../tiering/list-all.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import type { Retained } from "./retained.ts";

/** Who writes a generation of a topic: its leaders for tiered storage or for backup, or no broker any more. */
export type GenerationUse = "tiering" | "backup" | "purged";

/** Finds the remote segments, manifests and claims that neither the window nor a pin needs. */
export class HistoryGarbage {
  readonly #backup: StoredBackup;
  readonly #settledMs: number;
  readonly #oldest: ReadonlyMap<string, PartitionBackup>;
  readonly #entries: ReadonlyMap<string, readonly PartitionBackup[]>;

  constructor(backup: StoredBackup, { oldest, points, settledMs }: Retained) {
    this.#backup = backup;
    this.#settledMs = settledMs;
    this.#oldest = new Map(oldest.partitions.map((entry) => [partitionKey(entry), entry]));
    const entries = points.flatMap((point) => point.partitions);
    this.#entries = Map.groupBy(entries, partitionKey);
  }

  /**
   * The keys to delete among all `objects` of one partition and generation, manifests last: they explain the remote
   * segments to the next pass after a crash. Rejects with BadObjectError if a manifest that must be kept is unreadable.
   */
  async among(objects: readonly FoundObject[], use: GenerationUse): Promise<string[]> {
    const { historyKeys } = this.#backup;
    const partition = objects[0]!;
    const entry = this.#oldest.get(partitionKey(partition));
    const anchor = entry?.history?.manifest.generation === partition.generation ? entry.history.manifest : null;
    // Tiered storage may need any object of a generation that the oldest restore point does not know yet.
    if (anchor === null && use === "tiering") return [];
    const ids = (this.#entries.get(partitionKey(partition)) ?? []).flatMap(({ history }) => history?.manifest ?? []);
    const kept = new Map(ids.map((id) => [historyKeys.manifest(partition, id), id]));
    const isSettled = ({ modifiedMs }: FoundObject): boolean => modifiedMs < this.#settledMs;
    const isAbandoned = anchor === null && (entry === undefined || use === "purged");
    // A leader may still add its own remote segment to a manifest, however long ago it uploaded it.
    const endedBelow = isAbandoned ? Infinity : (anchor ?? entry!).leaderEpoch;
    const isOfEndedTerm = (one: FoundObject): boolean => one.leaderEpoch < endedBelow && isSettled(one);
    const isExpired = (one: FoundObject): boolean => {
      if (one.kind === "claim") return isOfEndedTerm(one);
      return anchor === null ? isSettled(one) : compareNames(one, anchor) < 0;
    };
    const expired = objects.filter((one) => one.kind !== "segment" && !kept.has(one.key) && isExpired(one));
    if (expired.length === 0 && anchor !== null) return [];
    const unnamed = new Map(objects.filter(({ kind }) => kind === "segment").map((one) => [one.key, one]));
    if (unnamed.size === 0 || (expired.length === 0 && !unnamed.values().some(isOfEndedTerm))) return keysOf(expired);
    for (const id of kept.values()) {
      const { segments } = await this.#backup.readManifest(partition, id);
      for (const segment of segments) unnamed.delete(historyKeys.segment(partition, segment));
    }
    const orphans = [...unnamed.values()].filter(isOfEndedTerm);
    const older = [...unnamed.values()].filter((one) => anchor === null || compareNames(one, anchor) < 0);
    const dropped = await this.#namedBy(
      expired,
      older.filter((one) => !isOfEndedTerm(one)),
    );
    return keysOf([...orphans, ...dropped, ...expired]);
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

  async #readIfIntact(id: FoundObject): Promise<Manifest | null> {
    try {
      return await this.#backup.readManifest(id, id);
    } catch (error) {
      if (isBadObjectError(error)) return null;
      throw error;
    }
  }
}

const keysOf = (objects: readonly FoundObject[]): string[] => objects.map(({ key }) => key);
