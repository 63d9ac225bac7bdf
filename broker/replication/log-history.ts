import { higherOffset, type LeaderEpoch, lowerOffset, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import type { EpochEnd } from "../storage/leader-epoch-cache.ts";
import type { RemoteState } from "../storage/remote/remote-state.ts";

/** The offsets and leader epochs by which two logs are compared. The leader epochs span both tiers. */
export interface LogHistory {
  readonly logStart: Offset;
  readonly copyStart: Offset;
  readonly logEnd: Offset;
  epochAt(offset: Offset): LeaderEpoch;
  endOffsetFor(epoch: LeaderEpoch): EpochEnd;
}

/**
 * The first offset that is in either tier: `copyStart`, unless some records are only in the object store. Logs are
 * compared from there on, so a replica with an empty local log still has a last record.
 */
export const historyStart = (log: { readonly copyStart: Offset; readonly logStart?: Offset }): Offset =>
  lowerOffset(log.copyStart, log.logStart ?? log.copyStart);

/**
 * The end of the common prefix of a log and the remote segments. If it is `state.endOffset`, the remote segments are a
 * prefix of the log. Offsets that either side has deleted, or whose epoch the log has lost, count as common.
 */
export function agreedEnd(log: LogHistory, state: RemoteState): Offset {
  const limit = lowerOffset(state.endOffset, log.logEnd);
  const first = higherOffset(historyStart(log), state.epochs[0]?.startOffset ?? state.endOffset);
  let end = limit;
  for (const { epoch, startOffset } of state.epochs.toReversed()) {
    if (end <= first) break;
    if (startOffset >= end) continue;
    const last = log.epochAt(plusRecords(end, -1));
    if (last === epoch || last === NO_EPOCH) return end;
    end = higherOffset(startOffset, first);
    if (log.epochAt(end) === epoch) return lowerOffset(log.endOffsetFor(epoch).endOffset, limit);
  }
  return end;
}
