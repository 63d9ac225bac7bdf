import type { Manifest, RemoteSegment } from "../../remote/format/manifest.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import { type FoundObject, listAll } from "../../remote/store/list-all.ts";
import { rejectRivals } from "../upload/fencing.ts";
import type { LeaderTerm } from "../upload/leader-term.ts";
import { isPrefixOf } from "../../remote/upload/log-agreement.ts";

export interface Findings {
  /** The keys that nothing needs, if the manifest is one that this leader has confirmed. */
  readonly garbage: readonly string[];
  /** The manifest's remote segments that are absent or have the wrong size. */
  readonly missing: readonly RemoteSegment[];
  readonly isManifestMissing: boolean;
}

/**
 * Compares the objects of a partition's current generation with its manifest. It only reads. `reserved` has the names
 * of remote segments that a later manifest may add.
 */
export async function sweep(
  term: LeaderTerm,
  { manifest, reserved }: { manifest: Manifest | null; reserved: ReadonlySet<string> },
): Promise<Findings> {
  const { context, replica, tiering, leaderEpoch } = term;
  const witness = manifest === null ? undefined : { key: context.keys.manifest(replica, manifest.id) };
  const listed = await listAll(context, { prefix: context.keys.partitionPrefix(replica, tiering.generation), witness });
  term.check();
  // Rule 3: the objects of a higher epoch are never deleted.
  rejectRivals(term, listed);
  const sizes = new Map(
    listed.filter(({ kind }) => kind === "segment").map(({ name, sizeBytes }) => [name, sizeBytes]),
  );
  const named = manifest?.segments.filter(({ generation }) => generation === tiering.generation) ?? [];
  const missing = named.filter(
    (one) => one.endOffset > replica.log.logStart && sizes.get(one.name) !== one.sizeBytes + one.footerBytes,
  );
  const isCurrent = (one: FoundObject): boolean =>
    manifest !== null &&
    one.kind !== "segment" &&
    isSameManifest({ ...one, sequence: manifest.id.sequence }, manifest.id);
  const earlier = listed.filter((one) => one.kind === "manifest" && !isCurrent(one));
  const spared = await sparedBy(term, { earlier, manifest });
  const kept = new Set([...named.map(({ name }) => name), ...spared.names]);
  // An object that no manifest names may be the last copy of a missing remote segment's records.
  const keepsOrphans = missing.length > 0 || spared.isDoubtful;
  const isGarbage = (one: FoundObject): boolean => {
    if (one.kind === "segment") return !keepsOrphans && !kept.has(one.name) && !reserved.has(one.name);
    if (one.kind === "claim") return !isCurrent(one) && one.leaderEpoch < leaderEpoch;
    return !spared.manifests.has(one.key) && !(isCurrent(one) && one.sequence === manifest?.id.sequence);
  };
  const garbage = await context.unneeded(listed.filter(isGarbage));
  term.check();
  return {
    garbage,
    missing,
    isManifestMissing:
      manifest !== null && !listed.some((one) => one.kind === "manifest" && isSameManifest(one, manifest.id)),
  };
}

/**
 * An earlier leader's last manifest may name records that this leader lacks: an administrator skipped the check of the
 * store, or this replica is damaged. That manifest and its remote segments stay until retention has passed them.
 */
async function sparedBy(
  term: LeaderTerm,
  { earlier, manifest }: { earlier: readonly FoundObject[]; manifest: Manifest | null },
): Promise<{ manifests: Set<string>; names: string[]; isDoubtful: boolean }> {
  const { context, replica } = term;
  const spared = { manifests: new Set<string>(), names: [] as string[], isDoubtful: false };
  const lastOfWriters = new Map(earlier.map((one) => [`${one.leaderEpoch}-${one.writer}`, one]));
  for (const last of lastOfWriters.values()) {
    if (context.garbage.has(last.key)) continue;
    const found = await context.manifests.read(replica, last);
    term.check();
    if (found === "missing") continue;
    if (found === "damaged") {
      // Its offsets are unknown. Retention has passed them once all remote segments are younger.
      if ((manifest?.segments[0]?.uploadedMs ?? 0) > last.modifiedMs && (manifest?.logStart ?? 0) > 0) continue;
      spared.isDoubtful = true;
    } else if (found.endOffset <= (manifest?.logStart ?? 0) || isPrefixOf(replica.log, found)) continue;
    else for (const { name } of found.segments) spared.names.push(name);
    spared.manifests.add(last.key);
  }
  return spared;
}
