import type { LeaderEpoch } from "#base/ids.ts";
import type { Manifest } from "../format/manifest.ts";
import { encodeManifest } from "../format/manifest-codec.ts";
import { bodyOf } from "../format/object-body.ts";
import { compareNames } from "../format/object-keys.ts";
import { type FoundObject, listAll } from "../list-all.ts";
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
  term.check();
  await context.store.put(context.keys.manifest(replica, term.idOf(0)), bodyOf(CLAIM));
  const listed = await listAll(context, { prefix });
  rejectRivals(term, listed);
  return listed.filter(({ kind }) => kind === "manifest").sort(compareNames);
}

/** Rule 2: puts a manifest, and then lists. The manifest is confirmed if this resolves. */
export async function putAndConfirm(term: LeaderTerm, manifest: Manifest): Promise<void> {
  const { context, replica, tiering } = term;
  const prefix = context.keys.manifestsPrefix(replica, tiering.generation);
  const key = context.keys.manifest(replica, manifest.id);
  term.check();
  await context.store.put(key, bodyOf(encodeManifest(manifest)));
  // A rival of the same epoch whose names sort lower has claimed later, and has therefore seen this leader's claim.
  rejectRivals(term, await listAll(context, { prefix, after: key }));
}

/**
 * Fences every writer of a generation that this cluster has left because of a conflict. The other cluster then leaves
 * it too, and does not go on deleting the objects that this cluster has inherited.
 */
export async function retireGeneration(term: LeaderTerm): Promise<void> {
  const { context, replica } = term;
  await context.store.put(context.keys.manifest(replica, { ...term.idOf(0), leaderEpoch: EPOCH_MAX }), bodyOf(CLAIM));
}
