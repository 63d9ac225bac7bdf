import type { LeaderEpoch } from "#base/ids.ts";
import { ObjectStoreError } from "#ports/object-store.ts";
import type { Manifest } from "../../remote/format/manifest.ts";
import { encodeManifest } from "../../remote/format/manifest-codec.ts";
import { bodyOf } from "../../remote/format/object-body.ts";
import { type FoundObject, listAll, manifestsAmong } from "../../remote/store/list-all.ts";
import type { LeaderTerm } from "./leader-term.ts";

/*
 * The fencing rules of docs/adr/0048. Either an old leader sees the new leader's claim, or the new leader sees the old
 * leader's manifest.
 */

const EPOCH_MAX = (2 ** 31 - 1) as LeaderEpoch;
/** Some stores treat empty objects as directories. */
const CLAIM = new TextEncoder().encode("claim\n");

/** Another writer uses the partition's prefix: a later leader, or a copy of the cluster. */
export class FencedError extends Error {
  override readonly name = "FencedError";
  readonly claimedEpoch: LeaderEpoch;

  constructor(claimedEpoch: LeaderEpoch, message: string) {
    super(message);
    this.claimedEpoch = claimedEpoch;
  }
}

export const isFencedError = (error: unknown): error is FencedError =>
  Error.isError(error) && error.name === "FencedError";

/** Throws FencedError if another writer has objects of this leader epoch or a higher one. */
export function rejectRivals({ leaderEpoch, context }: LeaderTerm, listed: readonly FoundObject[]): void {
  const rival = listed.findLast(
    (one) => one.leaderEpoch > leaderEpoch || (one.leaderEpoch === leaderEpoch && one.writer !== context.writer),
  );
  if (rival !== undefined) throw new FencedError(rival.leaderEpoch, `another leader has written ${rival.key}`);
}

/** Rule 1: puts a claim, and then lists. Resolves to the generation's manifests, oldest first. */
export async function claim(term: LeaderTerm): Promise<FoundObject[]> {
  const { context, replica, tiering } = term;
  const prefix = context.keys.manifestsPrefix(replica, tiering.generation);
  const key = context.keys.manifest(replica, term.idOf(0));
  term.check();
  await context.store.put(key, bodyOf(CLAIM));
  const listed = await listAll(context, { prefix });
  rejectRivals(term, listed);
  term.witness = listed.find((one) => one.key === key);
  return manifestsAmong(listed);
}

/** Rule 2: puts a manifest, and then lists. The manifest is confirmed if this resolves. */
export async function putAndConfirm(term: LeaderTerm, manifest: Manifest): Promise<void> {
  const { context, replica, tiering } = term;
  const prefix = context.keys.manifestsPrefix(replica, tiering.generation);
  const key = context.keys.manifest(replica, manifest.id);
  term.check();
  await context.store.put(key, bodyOf(encodeManifest(manifest)));
  const { witness } = term;
  const listed = await listAll(context, { prefix, after: (witness?.key ?? key).slice(0, -1), witness });
  const later = listed.filter((one) => one.key >= key);
  // A rival of the same epoch whose names sort lower has claimed later, and has therefore seen this leader's claim.
  rejectRivals(term, later);
  if (later[0]?.key !== key) throw new ObjectStoreError("ContentMissing", `${key} is not listed after its upload`);
  term.witness = later[0];
}

/**
 * Fences every writer of a generation that this cluster has left because of a conflict. The other cluster then leaves
 * it too, and does not go on deleting the objects that this cluster has inherited.
 */
export async function retireGeneration(term: LeaderTerm): Promise<void> {
  const { context, replica } = term;
  await context.store.put(context.keys.manifest(replica, { ...term.idOf(0), leaderEpoch: EPOCH_MAX }), bodyOf(CLAIM));
}
