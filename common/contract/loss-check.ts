import type { BrokerEpoch, BrokerId, ControllerEpoch, LeaderEpoch } from "../base/ids.ts";
import type { LogTail } from "./log-tail.ts";

/* Whether a partition's latest lossy election has lost records (docs/adr/0043). */

/**
 * - `pending`: the replicas that the election passed over can still show that nothing was lost.
 * - `possible`: acknowledged records may be lost, and no replica can show otherwise.
 * - `none`: every awaited replica has returned intact, and had no record that the elected log lacked.
 */
export const LOSS_RESULTS = ["pending", "possible", "none"] as const;
export type LossResult = (typeof LOSS_RESULTS)[number];

export type LossCheck =
  | PendingLossCheck
  | { readonly leaderEpoch: LeaderEpoch; readonly result: "possible" }
  | { readonly leaderEpoch: LeaderEpoch; readonly result: "none"; readonly controllerEpoch: ControllerEpoch };

export interface PendingLossCheck {
  /** The `lossyEpoch` of the election. */
  readonly leaderEpoch: LeaderEpoch;
  readonly result: "pending";
  /** The latest controller that has maintained the check. A controller before 0.4.0 keeps the field unchanged. */
  readonly controllerEpoch: ControllerEpoch;
  /** The leader's log when it was elected. */
  readonly elected: LogTail;
  /** The replicas whose logs remain to be compared. Never empty. */
  readonly awaited: readonly AwaitedReplica[];
}

export interface AwaitedReplica {
  readonly broker: BrokerId;
  /** The first process that has registered since the election. Absent: none has. */
  readonly brokerEpoch?: BrokerEpoch | undefined;
  /** The replica was in the ELR of a synced partition at the election, so it loses no committed record in a reboot. */
  readonly isSynced?: true | undefined;
}

export const possibleLoss = (leaderEpoch: LeaderEpoch): LossCheck => ({ leaderEpoch, result: "possible" });

interface CheckedRow {
  readonly lossyEpoch?: LeaderEpoch | undefined;
  readonly lossCheck?: LossCheck | undefined;
}

/** Null if the row has no check. The check is outdated if an older controller has made a lossy election since. */
export function lossResultOf({ lossCheck, lossyEpoch }: CheckedRow): LossResult | null {
  if (lossCheck === undefined) return null;
  return (lossyEpoch ?? lossCheck.leaderEpoch) === lossCheck.leaderEpoch ? lossCheck.result : "possible";
}

export const pendingCheckOf = (row: CheckedRow): PendingLossCheck | null =>
  row.lossCheck?.result === "pending" && lossResultOf(row) === "pending" ? row.lossCheck : null;
