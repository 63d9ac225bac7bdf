import type { BrokerId } from "#base/ids.ts";
import type { WaitLimits } from "#contract/config-values.ts";
import { contentOf } from "#contract/log-tail.ts";
import { isTorn, lastKnownElrOf, lastMembersOf, suspectedLossOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Findings } from "./findings.ts";

/** A running replica that has not responded for this long counts as absent, like one that cannot open its log. */
export const SILENCE_MS_MAX = 30_000;

export interface WaitAges {
  /** Since the broker first reported its log; −1 if it has not. */
  responseMs(broker: BrokerId): number;
  /** Since the partition has had no ELR, or a proven loss; −1 while it has neither. */
  readonly lossMs: number;
}

const isOver = ({ ageMs, limitMs }: { ageMs: number; limitMs: number }): boolean => limitMs >= 0 && ageMs >= limitMs;

/**
 * The last in-sync replicas that have responded and have lost only their page cache, or are torn. An empty log that
 * once had committed records may have lost its directory.
 */
export function rebootedMembers({ row, ends }: Findings): BrokerId[] {
  return ends
    .filter((end) => contentOf(end) !== "empty" || end.missingEnd === undefined)
    .map(({ broker }) => broker)
    .filter((broker) => suspectedLossOf(row, broker) === (isTorn(row, broker) ? "none" : "pageCache"));
}

/** Since a member of the ELR could be elected. A torn one could not until a second last member had responded. */
function crashWaitMs(row: PartitionRow, ages: WaitAges): number {
  const responsesMs = lastMembersOf(row).map((id) => ages.responseMs(id));
  const secondMs = responsesMs.sort((a, b) => b - a)[1] ?? Infinity;
  return Math.max(...row.elr.map((id) => Math.min(ages.responseMs(id), isTorn(row, id) ? secondMs : Infinity)));
}

/** Whether a setting ends the wait for the absent replicas. */
export function hasWaitExpired(findings: Findings, ages: WaitAges, limits: WaitLimits): boolean {
  const { row, wait } = findings;
  const oldestMs = (candidates: readonly BrokerId[]): number =>
    Math.max(...candidates.map((id) => ages.responseMs(id)));
  const isRecoveryOver = isOver({ ageMs: ages.lossMs, limitMs: limits.uncleanRecoveryTimeoutMs });
  switch (wait.reason) {
    case "EligibleReplicaDown":
      return isOver({ ageMs: oldestMs(rebootedMembers(findings)), limitMs: limits.uncleanRecoveryTimeoutMs });
    case "UncleanShutdown":
      return isOver({ ageMs: crashWaitMs(row, ages), limitMs: limits.logComparisonTimeoutMs });
    case "OutOfSyncReplicaDown": {
      // A replica that may have lost records is a candidate only once the ELR is empty.
      const ageMs = Math.min(oldestMs(lastKnownElrOf(row)), ages.lossMs);
      return isRecoveryOver || isOver({ ageMs, limitMs: limits.logComparisonLossTimeoutMs });
    }
    case "PossibleLoss":
    case "ProvenLoss":
      return isRecoveryOver;
  }
}
