import { FIRST_OFFSET, type LeaderEpoch, lowerOffset, NO_EPOCH, type Offset } from "../base/ids.ts";

/** Which committed records a partition may have lost in its lossy elections (docs/adr/0053). */
export interface KnownLoss {
  /** Only records of earlier leader epochs may be lost. */
  readonly lossyEpoch: LeaderEpoch;
  /** Each elected log had every committed record up to this leader epoch whose offset is below `keptEnd`. */
  readonly keptEpoch: LeaderEpoch;
  readonly keptEnd: Offset;
}

export const NO_LOSS: KnownLoss = {
  lossyEpoch: NO_EPOCH,
  keptEpoch: Number.MAX_SAFE_INTEGER as LeaderEpoch,
  keptEnd: Number.MAX_SAFE_INTEGER as Offset,
};

/** Any record from before `lossyEpoch` may be lost. */
export const anyLossBefore = (lossyEpoch: LeaderEpoch): KnownLoss => ({
  lossyEpoch,
  keptEpoch: NO_EPOCH,
  keptEnd: FIRST_OFFSET,
});

/** A log conflict, or a controller before version 0.5.0, sets `lossyEpoch` without `knownLoss`. */
export function lossOf(row: { lossyEpoch?: LeaderEpoch | undefined; knownLoss?: KnownLoss | undefined }): KnownLoss {
  if (row.lossyEpoch === undefined) return NO_LOSS;
  return row.knownLoss?.lossyEpoch === row.lossyEpoch ? row.knownLoss : anyLossBefore(row.lossyEpoch);
}

export const bothLosses = (a: KnownLoss, b: KnownLoss): KnownLoss => ({
  lossyEpoch: Math.max(a.lossyEpoch, b.lossyEpoch) as LeaderEpoch,
  keptEpoch: Math.min(a.keptEpoch, b.keptEpoch) as LeaderEpoch,
  keptEnd: lowerOffset(a.keptEnd, b.keptEnd),
});
