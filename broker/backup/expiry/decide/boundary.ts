import type { LeaderEpoch } from "#base/ids.ts";
import type { ManifestId } from "../../../storage/remote/remote-state.ts";
import { compareNames } from "../../../remote/format/object-keys.ts";
import type { FoundObject } from "../../../remote/store/list-all.ts";

/*
 * A boundary divides the objects of one partition and generation into past and present, as of the window's oldest
 * restore point. A term is one writer's leadership in one leader epoch. All times are by the store's clock.
 */

/** Who writes a generation of a topic: its leaders for tiered storage or for backup, or no broker any more. */
export type GenerationUse = "tiering" | "backup" | "purged";

/** Every later manifest continues `anchor`, so it names no earlier manifest's remote segment that `anchor` dropped. */
interface Anchored {
  readonly kind: "anchored";
  readonly use: GenerationUse;
  readonly anchor: ManifestId;
  /** When the anchor was stored; −Infinity if it is missing. */
  readonly anchorMs: number;
}

/** The partition's entry names no manifest of the backup's generation, but a leader may be writing the next one. */
interface Unanchored {
  readonly kind: "unanchored";
  readonly use: "backup";
  /** Of the entry. */
  readonly leaderEpoch: LeaderEpoch;
  /** When the entry's manifest of tiered storage was stored; −Infinity without one. */
  readonly tieredMs: number;
}

/** The restore point lacks the partition, or the generation was purged before that restore point. */
interface Abandoned {
  readonly kind: "abandoned";
  readonly use: "backup" | "purged";
}

/** See `Retained` for `settledMs`. */
export type Boundary = (Anchored | Unanchored | Abandoned) & { readonly settledMs: number };

/**
 * A restore point of the window names a settled object only if the oldest one does, unless a leader still adds it to a
 * manifest (`isOfEndedTerm`) or tiered storage catches up (`log-start-rules.ts`).
 */
export const isSettled = (object: FoundObject, { settledMs }: Pick<Boundary, "settledMs">): boolean =>
  object.modifiedMs < settledMs;

/** Whether the object was uploaded before the anchor. False without an anchor. */
export function precedesAnchor(object: FoundObject, boundary: Boundary): boolean {
  if (boundary.kind !== "anchored") return false;
  const { anchor, anchorMs } = boundary;
  // In 0.2.0, backup that is turned off and on gets a new writer in the same leader epoch, with sequences from 1.
  if (object.leaderEpoch === anchor.leaderEpoch && object.writer !== anchor.writer)
    return isSettled(object, boundary) && object.modifiedMs < anchorMs;
  return compareNames(object, anchor) < 0;
}

/**
 * Whether the object is settled, and its writer can no longer add it to a manifest. Age alone proves nothing, because a
 * leader may add its own remote segment however long ago it uploaded it.
 */
export function isOfEndedTerm(object: FoundObject, boundary: Boundary): boolean {
  if (!isSettled(object, boundary)) return false;
  switch (boundary.kind) {
    case "anchored": {
      const { leaderEpoch, writer } = boundary.anchor;
      if (object.leaderEpoch !== leaderEpoch) return object.leaderEpoch < leaderEpoch;
      // The anchor's writer has replaced every writer that preceded it in its leader epoch.
      return object.writer !== writer && precedesAnchor(object, boundary);
    }
    case "unanchored":
      if (object.leaderEpoch !== boundary.leaderEpoch) return object.leaderEpoch < boundary.leaderEpoch;
      // A leader discards its unfinished history when it takes a manifest of tiered storage.
      return object.modifiedMs < boundary.tieredMs;
    case "abandoned":
      return true;
  }
}
