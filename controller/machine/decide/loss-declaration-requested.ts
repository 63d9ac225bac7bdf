import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { INTACT } from "#contract/partition-damage.ts";
import { isDeclaredLost, mayHaveCopy } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { withDamage } from "../damage.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { withCopySetAside, withDeclaredLoss } from "../standing/transitions.ts";
import { hasLeader, isAlive, partitionOf, type State } from "../state.ts";

/** Why the copies of these brokers cannot be declared lost; null if they can. */
export function declarationProblem(state: State, row: PartitionRow, brokers: readonly BrokerId[]): string | null {
  for (const broker of brokers) {
    if (!mayHaveCopy(row, broker)) return `Broker ${broker} has no copy of the partition.`;
    if (isAlive(state, broker)) return `Broker ${broker} is running, so its copy cannot be declared lost.`;
    // Only a leader proves that the partition has every other committed record without this copy.
    if (!hasLeader(row) || row.isr.includes(broker)) return "The partition has no leader. Elect one first.";
  }
  return null;
}

/** The brokers count as having empty disks. Each stays listed until it has returned and set its copy aside. */
export function decideLossDeclarationRequested(
  state: State,
  { partition, brokers }: Extract<Event, { kind: "lossDeclarationRequested" }>,
): Decision {
  const answer = (outcome: Outcome) =>
    ({ kind: "admin", response: { kind: "skipDamaged", ranges: [], ...outcome } }) as const;
  const row = partitionOf(state, partition);
  const errorMessage = row === null ? "No such partition." : declarationProblem(state, row, brokers);
  if (row === null || errorMessage !== null) {
    return decided([], answer({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage }));
  }
  const damaged = brokers.reduce((left, id) => withDamage({ ...row, damaged: left }, id, INTACT), row.damaged);
  const draft = { ...withDeclaredLoss(row, brokers), damaged };
  // A broker that is only partitioned from the controller must stop following.
  const changes = rowChanges(state, row, { draft, startsLeaderEpoch: true });
  return decided(changes, answer({ errorCode: kafkaErrors.NONE, errorMessage }));
}

/** The replica starts again with an empty log. A new leader epoch invalidates what its old copy has acknowledged. */
export function decideLostCopySetAside(state: State, row: PartitionRow, broker: BrokerId): Decision {
  if (!isDeclaredLost(row, broker)) return decided([]);
  return decided(rowChanges(state, row, { draft: withCopySetAside(row, broker), startsLeaderEpoch: true }));
}
