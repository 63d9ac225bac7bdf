import { FIRST_OFFSET, lowerOffset, type Offset } from "#base/ids.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import type { RemoteState, RestartPoint } from "../../storage/remote/remote-state.ts";
import type { Completeness } from "../completeness.ts";
import type { ReplicaStart } from "../replica-start.ts";
import { isObsolete } from "./remote-states.ts";

/*
 * The changes of a replica's remote state and local log start (docs/adr/0048). Storing a state and dropping segments
 * are safe in any role, because the log checks them in its own turn. They wait for fsync, so they stay out of the
 * replica's serial queue, where they would delay elections. All other functions run in that queue.
 */

export interface TieredReplica {
  readonly topic: string;
  readonly partition: number;
  readonly log: PartitionLog;
  readonly start: Pick<ReplicaStart, "advance" | "expire" | "confirmed" | "whenSaved" | "resetLog">;
  readonly highWatermark: Offset;
  readonly completeness: Completeness;
  /** From the topic's row; null if the topic has never been tiered. */
  readonly tiering: TopicTiering | null;
  /** See RemoteTier.keptFrom. */
  readonly keptFrom: Offset | null;
  /** The log start has moved. */
  onRetention(): void;
  /** Moves the high watermark into the bounds of the log after a truncation or a restart. */
  lowerHighWatermark(): Promise<void>;
  onTopicRow(): void;
  onLogFailure(error: unknown): void;
}

export interface TierPorts {
  readonly clock: { now(): number };
  /** Local retention is ignored: every record that is in the object store is dropped. */
  readonly isShortOfSpace: boolean;
}

/** Stores the summary of a confirmed manifest. False if the replica cannot use it; see PartitionLog.setRemote. */
export async function storeRemote(replica: TieredReplica, state: RemoteState): Promise<boolean> {
  if (replica.tiering?.epoch !== state.tieringEpoch || !(await replica.log.setRemote(state))) return false;
  if (!isObsolete(state, replica.tiering)) return true;
  replica.onTopicRow();
  return false;
}

/** Drops the local records that are in the object store and that `local.retention.*` does not keep. Never rejects. */
export async function applyLocalRetention(replica: TieredReplica, ports: TierPorts): Promise<void> {
  const { log, highWatermark } = replica;
  const { isShortOfSpace } = ports;
  if (log.remote?.isTemporary === true) return;
  try {
    const end = await log.localRetentionEnd({ nowMs: ports.clock.now(), highWatermark, isShortOfSpace });
    if (log.remote === null || mustForgetRemote(replica)) return;
    await log.dropLocalBelow(isShortOfSpace ? end : lowerOffset(end, replica.keptFrom ?? end));
  } catch (error) {
    replica.onLogFailure(error);
  }
}

export const mustForgetRemote = ({ log, tiering }: TieredReplica): boolean =>
  log.remote !== null && isObsolete(log.remote, tiering);

/** Tiering was disabled: deletes the records that are only in the object store, and forgets the remote state. */
export async function forgetRemote(replica: TieredReplica): Promise<void> {
  const { log, start } = replica;
  if (mustForgetRemote(replica) && log.remote?.isTemporary === true) {
    // This replica may have been added or emptied after the others had copied the history.
    await start.whenSaved();
    return await log.prefix.abandon();
  }
  // Local retention or a repair that is in progress may move the local log start again.
  while (mustForgetRemote(replica) && !log.hasFailed && !log.isClosed) {
    if (log.localStart > log.logStart) start.expire(log.localStart);
    replica.onRetention();
    await start.whenSaved();
    if (log.localStart <= log.logStart) await log.clearRemote();
  }
}

/**
 * Truncates a follower's log. It reaches into the remote segments only if the leader lacks records that are in the
 * object store. If the log has dropped the records below `offset`, it lacks their producer state, and starts over.
 */
export function truncateBothTiers({ log, start }: TieredReplica, offset: Offset): Promise<void> {
  return log.remote !== null && offset < log.copyStart ? start.resetLog(FIRST_OFFSET) : log.truncateTo(offset);
}

/** Replaces the log with an empty local log that continues the remote segments at `point.offset`. */
export async function restartAtPoint(replica: TieredReplica, point: RestartPoint): Promise<void> {
  await replica.log.restartAt(point);
  await replica.lowerHighWatermark();
  // A topic row that has disabled tiering meanwhile found no remote state to forget.
  if (mustForgetRemote(replica)) replica.onTopicRow();
}
