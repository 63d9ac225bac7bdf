import type { BrokerId } from "../base/ids.ts";
import { awaitedReplicas, comparedReplicas, isDeclaredLost } from "./replica-standing.ts";
import type { PartitionRow } from "./rows.ts";

/* Which replicas an offline partition waits for, and why (docs/adr/0043). */

/**
 * - `EligibleReplicaDown`: every replica that has all committed records is absent. One of them is enough.
 * - `UncleanShutdown`: a candidate has crashed, but nothing indicates a loss.
 * - `PossibleLoss`: all candidates may have lost records, and a last in-sync replica is absent.
 * - `OutOfSyncReplicaDown`: the last in-sync replicas may have lost records that an earlier member has synced.
 * - `ProvenLoss`: a high watermark shows that all candidates lack committed records.
 */
export type WaitReason =
  "EligibleReplicaDown" | "UncleanShutdown" | "PossibleLoss" | "OutOfSyncReplicaDown" | "ProvenLoss";

export interface ElectionWait {
  readonly reason: WaitReason;
  /** Empty if no awaited replica is absent. */
  readonly brokers: readonly BrokerId[];
}

/** @param row  has no leader. */
export function electionWaitOf(row: PartitionRow, isPresent: (broker: BrokerId) => boolean): ElectionWait {
  const wait = (reason: WaitReason, awaited: readonly BrokerId[]): ElectionWait => ({
    reason,
    brokers: awaited.filter((broker) => !isPresent(broker) && !isDeclaredLost(row, broker)),
  });
  const eligible = [...row.isr, ...row.elr];
  if (eligible.some(isPresent)) return wait("UncleanShutdown", comparedReplicas(row));
  if (eligible.length > 0) return wait(row.missingEnd === undefined ? "EligibleReplicaDown" : "ProvenLoss", eligible);
  if (row.missingEnd !== undefined) return wait("ProvenLoss", row.replicas);
  const members = wait("PossibleLoss", awaitedReplicas(row));
  return members.brokers.length > 0 ? members : wait("OutOfSyncReplicaDown", row.replicas);
}
