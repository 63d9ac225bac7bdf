import { isTidemarkError } from "#base/errors.ts";
import type { Offset } from "#base/ids.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import type { LogConfig } from "../../storage/log-config.ts";
import { restartOf } from "../../storage/log-truncation.ts";
import type { RemoteState, RestartPoint } from "../../storage/remote/remote-state.ts";

/** The estimated size of the remote records in `[from, to)`. */
export function remoteBytesBetween(state: RemoteState, from: Offset, to: Offset): number {
  const { startOffset, endOffset, sizeBytes } = state;
  const offsets = Math.min(to, endOffset) - Math.max(from, startOffset);
  return offsets <= 0 ? 0 : Math.round((sizeBytes * offsets) / (endOffset - startOffset));
}

/** Whether a follower replaces `own` with `offered`. A new leader may have an older state than its followers. */
export function isNewer(offered: RemoteState, own: RemoteState | null, tiering: TopicTiering): boolean {
  if (own === null || own.tieringEpoch < offered.tieringEpoch) return true;
  const [next, last] = [offered.manifest, own.manifest];
  if (next.generation !== last.generation) {
    // A generation that the row does not name yet is newer than those that it names.
    const ageOf = (generation: string): number => [tiering.generation, ...tiering.inherits].indexOf(generation);
    return next.generation === tiering.generation || ageOf(next.generation) <= ageOf(last.generation);
  }
  return (
    (next.leaderEpoch - last.leaderEpoch || next.sequence - last.sequence || offered.endOffset - own.endOffset) > 0
  );
}

/** Tiering was disabled after `state` was written, so its objects are being deleted. */
export const isObsolete = (state: RemoteState, tiering: TopicTiering | null): boolean =>
  tiering !== null && tiering.epoch > state.tieringEpoch;

/** A replica with remote segments stays tiered until a row disables tiering, whatever its configuration says. */
export const isTiered = ({ log, config }: { log: { remote: RemoteState | null }; config: LogConfig }): boolean =>
  log.remote !== null || config.tiering !== null;

/** Whether `PartitionLog.restartAt` accepts the point. */
export function isValidPoint(point: RestartPoint): boolean {
  try {
    restartOf(point);
    return true;
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return false;
  }
}
