import type { PartitionRow } from "#contract/rows.ts";
import type { Following } from "./follower/following.ts";
import type { Leadership } from "./leader/leadership.ts";

/** What this broker is to the partition now. */
export type Role =
  /** Between two roles: the next one begins when everything that is under way has ended. */
  | { readonly kind: "opening" }
  | { readonly kind: "leader"; readonly leadership: Leadership }
  | { readonly kind: "follower"; readonly following: Following }
  /** No broker leads the partition, this one must not lead it, or its replica here is closed. */
  | { readonly kind: "offline" };

/**
 * A row replaces the current row only if the controller created it later: late and repeated rows change nothing,
 * and epochs never decrease.
 */
export function acceptsRow({ current, next }: { current: PartitionRow | null; next: PartitionRow }): boolean {
  if (current === null) return true;
  return next.partitionEpoch > current.partitionEpoch && next.leaderEpoch >= current.leaderEpoch;
}
