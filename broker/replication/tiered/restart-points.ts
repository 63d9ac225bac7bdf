import { type Clock, within } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { type BrokerId, higherOffset, type LeaderEpoch, lowerOffset, type Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { RestartPoint } from "../../storage/remote/remote-state.ts";
import { agreedEnd } from "../log-history.ts";
import type { RemoteTier } from "../remote-tier.ts";
import type { Replica } from "../replica.ts";
import { isObsolete, isValidPoint, remoteBytesBetween } from "./remote-states.ts";

/** A follower that lacks fewer bytes of the remote segments (and less than a segment) copies them and keeps its log. */
const COPIED_BYTES_MAX = 16 * 1024 * 1024;
/** Each lookup holds a producer snapshot in memory. */
const LOOKUPS_AT_ONCE = 16;
const STORE_TIMEOUT_MS = 3000;
/** After a failure that took longer, the store is not asked for a while, so that other partitions do not wait too. */
const SLOW_FAILURE_MS = 500;
const STORE_PAUSE_MS = 10_000;

export interface RestartPointsHost {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly remoteTier?: RemoteTier<Replica> | null;
}

/** Whether a follower whose log is a prefix of the leader's skips the records that are in the object store. */
export function skipsRemoteRecords(
  { log, config, row }: Replica,
  follower: BrokerId,
  { lastEpoch, logEnd }: { readonly lastEpoch: LeaderEpoch; readonly logEnd: Offset },
): boolean {
  const { remote } = log;
  if (remote === null || logEnd >= remote.endOffset) return false;
  if (logEnd < log.copyStart) return true;
  // The follower would have to download the records that it skips, and the source may have deleted them.
  if (remote.isTemporary === true) return false;
  if (row.isr.includes(follower) || row.elr.includes(follower)) return false;
  const bytesMax = Math.min(COPIED_BYTES_MAX, config.segmentBytes);
  return lastEpoch < 0 || remoteBytesBetween(remote, logEnd, remote.endOffset) > bytesMax;
}

/** Finds the offsets at which one follower restarts its logs, with the state that it needs there. */
export class RestartPoints {
  readonly #host: RestartPointsHost;
  readonly #turns = new Semaphore(LOOKUPS_AT_ONCE);
  #pausedUntilMs = 0;

  constructor(host: RestartPointsHost) {
    this.#host = host;
  }

  /**
   * A restart point above `logEnd` from which the leader can continue: the end of the remote segments, or a local
   * producer snapshot if the object store fails or is slow. Null if there is none, or if `isWanted` turns false.
   */
  find(replica: Replica, logEnd: Offset, isWanted: () => boolean): Promise<RestartPoint | null> {
    return this.#turns.pass(async () => {
      // All partitions of a restore need a point at once, and their logs have just been restarted at one.
      const isLocal = replica.restore !== null && replica.log.remote?.endOffset === replica.log.copyStart;
      const local = isLocal ? usable(replica, await this.#askLog(replica), logEnd) : null;
      if (local !== null) return local;
      const remote = isWanted() ? await this.#askStore(replica) : null;
      if (!isWanted()) return null;
      return usable(replica, remote, logEnd) ?? usable(replica, await this.#askLog(replica), logEnd);
    });
  }

  async #askStore(replica: Replica): Promise<RestartPoint | null> {
    const { clock, logger, remoteTier = null } = this.#host;
    const askedAtMs = clock.monotonic();
    if (remoteTier === null || askedAtMs < this.#pausedUntilMs) return null;
    const point = await within(clock, STORE_TIMEOUT_MS, remoteTier.restartPoint(replica)).catch((error: unknown) => {
      const { topic, partition } = replica;
      logger.debug("cannot read a restart point from the object store", { topic, partition, why: String(error) });
      return null;
    });
    const nowMs = clock.monotonic();
    if (point === null && nowMs - askedAtMs > SLOW_FAILURE_MS) this.#pausedUntilMs = nowMs + STORE_PAUSE_MS;
    return point;
  }

  async #askLog(replica: Replica): Promise<RestartPoint | null> {
    try {
      return await replica.log.localRestartPoint();
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      replica.reportUnreadable(error);
      return null;
    }
  }
}

/**
 * The follower gets the leader's own remote state and log start. The point may come from a manifest that is newer and
 * not confirmed, or that has other records than the leader.
 */
function usable({ log, start, tiering }: Replica, point: RestartPoint | null, logEnd: Offset): RestartPoint | null {
  const { remote } = log;
  if (point === null || remote === null || isObsolete(remote, tiering)) return null;
  const { offset } = point;
  if (offset <= logEnd || offset < log.copyStart || offset > remote.endOffset) return null;
  if (remote.startOffset > log.logStart || agreedEnd(log, point.remote) < offset) return null;
  const logStart = lowerOffset(higherOffset(start.propagated, remote.startOffset), offset);
  const own = { ...point, remote, logStart };
  return isValidPoint(own) ? own : null;
}
