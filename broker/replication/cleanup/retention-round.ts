import { type Clock, sleep } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { Offset } from "#base/ids.ts";
import type { LogStore } from "../log-store.ts";
import type { Replica } from "../replica.ts";
import { isTiered } from "../tiered/remote-states.ts";

/** Retention lets the event loop serve clients after so many logs. */
const LOGS_IN_ONE_TURN = 100;

export interface RetentionRound {
  readonly clock: Clock;
  readonly logs: Pick<LogStore, "checkpoint">;
  readonly producerIdExpirationMs: number;
  isStopped(): boolean;
  /** The state of `count` producers has expired. */
  onProducersExpired(replica: Replica, count: number): void;
}

/**
 * Applies retention to `replicas`, but never at or above a high watermark. The new log starts are stored, with one
 * checkpoint for all partitions, before a segment is removed: recovery can then tell retention from a lost segment.
 */
export async function applyRetention(replicas: readonly Replica[], round: RetentionRound): Promise<void> {
  const { clock, producerIdExpirationMs } = round;
  const expired = new Map<Replica, Offset>();
  for (const [index, replica] of replicas.entries()) {
    if (round.isStopped()) return;
    await replica.maintain(async () => {
      const producers = replica.log.producers.size;
      const end = await expire(replica, { nowMs: clock.now(), producerIdExpirationMs });
      round.onProducersExpired(replica, producers - replica.log.producers.size);
      if (end !== null) expired.set(replica, end);
    });
    if (isTiered(replica)) await replica.applyLocalRetention();
    if ((index + 1) % LOGS_IN_ONE_TURN === 0) await sleep(clock, 0);
  }
  // The directory of a closed replica may be gone, or belong to another topic.
  const unsaved = [...expired.keys()].filter((replica) => !replica.isClosed && !replica.start.isSaved);
  if (unsaved.length > 0) {
    const saves = unsaved.map(({ start }) => start.beginSave());
    await round.logs.checkpoint(unsaved);
    for (const saved of saves) saved();
  }
  for (const [replica, end] of expired) {
    if (round.isStopped()) return;
    await replica.maintain(() => replica.log.removeSegmentsBelow(Math.min(end, replica.start.propagated) as Offset));
    if (isTiered(replica)) replica.leadership?.pushStart();
  }
}

/**
 * Moves the log start past the expired segments, and resolves to the offset below which segments can be removed. Null
 * if there is nothing to store or remove. A segment that cannot be read stays, and is reported.
 */
async function expire(
  replica: Replica,
  options: { nowMs: number; producerIdExpirationMs: number },
): Promise<Offset | null> {
  const { log, start, highWatermark } = replica;
  const { logStart } = log;
  replica.leadership?.expireGuards(options);
  replica.writes.expireStamps();
  try {
    // A log start deletes objects too, so only the leader of a tiered partition moves it. It needs no manifest here.
    const isDeletedOnly = isTiered(replica) && !replica.isLeading;
    const end = await log.expireSegments({ ...options, highWatermark, deletedEnd: start.confirmed, isDeletedOnly });
    if (end === null) return log.keptStart > start.propagated && !start.isSaved ? log.copyStart : null;
    start.expire(end);
    if (log.logStart > logStart) replica.onRetention();
    return end;
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    replica.reportUnreadable(error);
    return null;
  }
}
