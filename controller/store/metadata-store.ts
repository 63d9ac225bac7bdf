import type { MetadataVersion } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import type { StoredState } from "../machine/state.ts";

/** The newest write that a store holds. Two controllers may claim the same epoch; only one of them wrote. */
export interface Written {
  readonly version: MetadataVersion;
  /** Incarnation of the controller that wrote it; "" in a new store. */
  readonly writer: string;
}

export interface Commit extends Written {
  /** Applied in this order. */
  readonly changes: readonly Change[];
}

/** What a store holds. */
export interface Loaded extends Written {
  readonly state: StoredState;
  /**
   * The last commits without a gap, the oldest first, as far as the store has them. A broker that knows one of their
   * versions needs only what the later ones changed. So the changes of the first one may be left out.
   */
  readonly recent?: readonly Commit[];
  /** Of a takeover that has begun and not ended. Its controller may still write, so the next one takes a higher one. */
  readonly claimedEpoch?: number | undefined;
}

/** The highest controller epoch that has been used in a store. */
export const usedEpochOf = ({ version, claimedEpoch = 0 }: Loaded): number =>
  Math.max(version.controllerEpoch, claimedEpoch);

/** One commit. The same one may be sent again until its outcome is known. */
export interface StoreWrite extends Commit {
  /** What the store must hold, or nothing of this happens (compare-and-swap). */
  readonly expected: MetadataVersion;
}

/**
 * `committed`: durable. `conflict`: the store holds another version than expected; also the answer to a write that had
 * landed already, so the caller looks (`newest`). `unknown`: it may have landed, land later, or never; the caller sends
 * the same write again and decides nothing else before that is settled. `refused`: the store will not have it, says
 * why, and it can never count; another write may follow under the same version.
 */
export type CommitOutcome = "committed" | "conflict" | "unknown" | { readonly refused: string };

/** Where the controller's state lives. Only one write is in flight at a time. */
export interface MetadataStore {
  /**
   * Survives restarts, and differs in every copy or restore of the store. Valid after `load`; in a new store, after the
   * first commit. Absent: copies cannot be told apart.
   */
  readonly identity?: string | undefined;
  /**
   * The newest state, or, in a new store, the empty one with version (0, 0).
   * @throws TidemarkError STORE_FAILED when it cannot be reached now; STORE_CORRUPT when it cannot be trusted.
   */
  load(): Promise<Loaded>;
  /** The newest write alone: cheap enough to ask every second. @throws TidemarkError like `load` */
  newest(): Promise<Written>;
  /** @throws TidemarkError DISK_FAILED when nothing can be known of the disk any more: the process must end. */
  commit(write: StoreWrite): Promise<CommitOutcome>;
  /** Prepares the store for the next controller, because this process is about to exit. Never rejects. */
  handOn?(): Promise<void>;
  close(): Promise<void>;
}
