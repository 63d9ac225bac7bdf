import type { BrokerId } from "../base/ids.ts";
import { awaitedReplicas, comparedReplicas, isDeclaredLost, isTorn, lastKnownElrOf } from "./replica-standing.ts";
import type { PartitionRow } from "./rows.ts";

/* Which replicas an offline partition waits for, and why (docs/adr/0043). */

/**
 * - `EligibleReplicaDown`: every replica that is known to have all committed records is absent. One is enough.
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
  const absence = row.missingEnd === undefined ? "EligibleReplicaDown" : "ProvenLoss";
  const present = eligible.filter(isPresent);
  if (present.length === 1 && isTorn(row, present[0]!)) {
    // Only another last member can show that a torn replica has lost no acknowledged record.
    const others = wait(absence, eligible.length > 1 ? eligible : lastKnownElrOf(row));
    if (others.brokers.length > 0) return others;
  }
  if (present.length > 0) return wait("UncleanShutdown", comparedReplicas(row));
  if (eligible.length > 0) return wait(absence, eligible);
  if (row.missingEnd !== undefined) return wait("ProvenLoss", row.replicas);
  const members = wait("PossibleLoss", awaitedReplicas(row));
  return members.brokers.length > 0 ? members : wait("OutOfSyncReplicaDown", row.replicas);
}
