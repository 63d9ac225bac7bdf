import { partitionKey } from "#base/ids.ts";
import type { ManifestId } from "../../storage/remote/remote-state.ts";
import { type BadObjectError, unlessBad } from "../../remote/format/bad-object.ts";
import type { RemoteSegment } from "../../remote/format/manifest.ts";
import { compareNames, type ParsedKey, type PartitionRef } from "../../remote/format/object-keys.ts";
import type { PartitionBackup, RestorePoint } from "../format/restore-point.ts";
import type { StoredBackup } from "./stored-backup.ts";

export interface NamedInPartition {
  /** By key: the remote segments of the readable manifests. */
  readonly segments: ReadonlyMap<string, RemoteSegment>;
  /** One error for each manifest that is missing or damaged. */
  readonly unreadable: readonly BadObjectError[];
  /** An unreadable manifest may return, so every remote segment that it may name counts. */
  has(object: ParsedKey & { readonly key: string }): boolean;
}

/** A manifest names only objects that were uploaded before it. Sequences are comparable only for one writer. */
export const mayPrecede = (object: ManifestId, manifest: ManifestId): boolean =>
  object.generation === manifest.generation && object.writer === manifest.writer
    ? compareNames(object, manifest) <= 0
    : object.leaderEpoch <= manifest.leaderEpoch;

/** The manifests and remote segments that restore points name. Neither expiry nor tiered storage deletes these. */
export class NamedObjects {
  readonly #backup: StoredBackup;
  readonly #entries: ReadonlyMap<string, readonly PartitionBackup[]>;

  constructor(backup: StoredBackup, points: readonly RestorePoint[]) {
    const entries = points.flatMap((point) => point.partitions);
    this.#backup = backup;
    this.#entries = Map.groupBy(entries, partitionKey);
  }

  entriesOf(partition: PartitionRef): readonly PartitionBackup[] {
    return this.#entries.get(partitionKey(partition)) ?? [];
  }

  /** By key. */
  manifestsOf(partition: PartitionRef): Map<string, ManifestId> {
    const ids = this.entriesOf(partition).flatMap(({ history }) => history?.manifest ?? []);
    return new Map(ids.map((id) => [this.#backup.historyKeys.manifest(partition, id), id]));
  }

  /** Downloads the partition's manifests. Rejects with ObjectStoreError. */
  async of(partition: PartitionRef): Promise<NamedInPartition> {
    const manifests = this.manifestsOf(partition);
    const segments = new Map<string, RemoteSegment>();
    const unreadable = new Map<ManifestId, BadObjectError>();
    for (const id of manifests.values()) {
      const manifest = await unlessBad(this.#backup.readManifest(partition, id), (error) => unreadable.set(id, error));
      for (const one of manifest?.segments ?? []) segments.set(this.#backup.historyKeys.segment(partition, one), one);
    }
    return {
      segments,
      unreadable: [...unreadable.values()],
      has: (object) =>
        segments.has(object.key) ||
        manifests.has(object.key) ||
        (object.kind !== "claim" && unreadable.keys().some((id) => mayPrecede(object, id))),
    };
  }
}
