import { higherOffset, type LeaderEpoch, lowerOffset, NO_EPOCH, type Offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { EpochEnd, LogTail } from "#contract/log-tail.ts";
import { type EpochLookup, epochBefore } from "./leader-epochs.ts";
import type { LogHistory } from "./log-history.ts";

/** Bounds the response. A log has more only if its high watermark was lost. */
const EARLIER_EPOCHS_MAX = 32;

interface ComparedLog extends EpochLookup {
  readonly writtenEnd: Offset;
  readonly damage: { readonly ranges: OffsetRanges };
  epochStart(epoch: LeaderEpoch): Offset | null;
}

/** What the controller needs to compare this log with those of the other replicas (docs/adr/0043). */
export function logTailOf({ log, highWatermark }: { log: ComparedLog; highWatermark: Offset }): LogTail {
  const logEnd = log.writtenEnd;
  const end = { lastEpoch: epochBefore(log, logEnd), logEnd };
  // The leader epochs of a damaged end may be wrong.
  if (log.damage.ranges.some(({ to }) => to >= logEnd)) return end;
  const committedEnd = lowerOffset(higherOffset(highWatermark, log.copyStart), logEnd);
  const earlierEpochs: EpochEnd[] = [];
  for (let epoch = end.lastEpoch; epoch >= 0;) {
    const start = log.epochStart(epoch);
    if (start === null || earlierEpochs.length === EARLIER_EPOCHS_MAX) return end;
    if (start < committedEnd) break;
    epoch = epochBefore(log, start);
    earlierEpochs.unshift({ epoch, endOffset: start });
  }
  return { ...end, highWatermark: committedEnd, ...(earlierEpochs.length === 0 ? {} : { earlierEpochs }) };
}

/** See `LogTail.firstEpochs`. @param tail  of the same log. */
export function firstEpochsOf(
  log: ComparedLog & LogHistory,
  { tail, countMax }: { tail: LogTail; countMax: number },
): EpochEnd[] | undefined {
  const { logEnd, highWatermark = Infinity } = tail;
  const damagedEnd = log.damage.ranges.find(({ to }) => to >= logEnd);
  const end = lowerOffset(damagedEnd?.from ?? logEnd, logEnd);
  const epochs: EpochEnd[] = [];
  for (let at = log.logStart; at < end && epochs.length < countMax;) {
    const epoch = log.epochAt(at);
    if (epoch === NO_EPOCH) break;
    at = lowerOffset(log.endOffsetFor(epoch).endOffset, end);
    if (at >= highWatermark) break;
    epochs.push({ epoch, endOffset: at });
  }
  return epochs.length === 0 ? undefined : epochs;
}
