import type { Offset, TimestampMs } from "#base/ids.ts";
import type { FoundOffset } from "../storage/read/log-times.ts";
import type { RestartPoint } from "../storage/remote/remote-state.ts";
import type { AbortedTransaction } from "./replica-answers.ts";

export type RemoteRead =
  /** Verified batches, starting with the one that contains the offset, and the aborted transactions among them. */
  | {
      readonly kind: "records";
      readonly chunks: readonly Uint8Array[];
      readonly aborted: readonly AbortedTransaction[];
    }
  /** A download is in progress or throttled. The replica's listeners are notified when it ends. */
  | { readonly kind: "pending" }
  /** The store failed, or the object is missing or damaged. */
  | { readonly kind: "failed" };

/** What replicas need of the object store; broker/remote implements it. A broker without a store has none. */
export interface RemoteTier<Replica> {
  /** Reads records below the local log start. Never waits. */
  read(replica: Replica, from: Offset, limits: { readonly endOffset: Offset; readonly maxBytes: number }): RemoteRead;
  /** The first record at or above the log start, in the store, whose timestamp is at least `timestampMs`. */
  offsetForTimestamp(replica: Replica, timestampMs: TimestampMs): Promise<FoundOffset | null>;
  /** The first record with the max timestamp among those in the store. */
  offsetOfMaxTimestamp(replica: Replica): Promise<FoundOffset | null>;
  /** The state at the end of the replica's remote segments, for a follower that copies only the tail. */
  restartPoint(replica: Replica): Promise<RestartPoint>;
  /** The first local offset that the leader needs to replace a bad remote segment; null if it needs none. */
  keptFrom?(replica: Replica): Offset | null;
}
