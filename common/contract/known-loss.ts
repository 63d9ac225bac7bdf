import { type LeaderEpoch, NO_EPOCH } from "../base/ids.ts";
import type { PartitionRow } from "./rows.ts";

/** What a partition may have lost in its lossy elections (docs/adr/0053). */
export interface KnownLoss {
  /** Only records of earlier leader epochs may be lost. */
  readonly lossyEpoch: LeaderEpoch;
}

export const NO_LOSS: KnownLoss = { lossyEpoch: NO_EPOCH };

/** Any record from before `lossyEpoch` may be lost. */
export const anyLossBefore = (lossyEpoch: LeaderEpoch): KnownLoss => ({ lossyEpoch });

export const lossOf = ({ lossyEpoch }: PartitionRow): KnownLoss =>
  lossyEpoch === undefined ? NO_LOSS : anyLossBefore(lossyEpoch);

export const bothLosses = (a: KnownLoss, b: KnownLoss): KnownLoss => ({
  lossyEpoch: Math.max(a.lossyEpoch, b.lossyEpoch) as LeaderEpoch,
});
