import { mayLead } from "#contract/replica-standing.ts";
import { allowsUncleanElection } from "../unclean-election.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { type Findings, findingsOf } from "../log-comparison/findings.ts";
import { rebootedMembers } from "../log-comparison/wait-limits.ts";
import type { ComparisonElection, Intent } from "../next-row/intent.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { canReportEnd } from "../offline-partitions.ts";
import { originalOf } from "../reassignment.ts";
import { hasLeader, partitionOf, type State } from "../state.ts";

/** The replicas of an offline partition have reported their logs. The best log leads once the wait is over. */
export function decideLogEndsReported(state: State, event: Extract<Event, { kind: "logEndsReported" }>): Decision {
  const row = partitionOf(state, event.partition);
  if (row === null || !state.topics.has(row.topicId) || hasLeader(row)) return decided([]);
  const findings = findingsOf(state, row, event.partition.ends);
  // Since the event was submitted, the wait may have changed, or the replica that started its timer may have left.
  const { reason } = findings.wait;
  const hasTimer = reason !== "EligibleReplicaDown" || rebootedMembers(findings).length > 0;
  const isExpired = event.expired === reason && hasTimer;
  if (!mayElect(state, findings, { isExpired })) {
    return decided(findings.row === row ? [] : rowChanges(state, row, { draft: findings.row }));
  }
  const evidence = { findings, reported: event.partition.ends, waitEndedBy: isExpired ? "timeout" : null } as const;
  return decided(rowChanges(state, row, comparisonIntent(evidence)));
}

export const comparisonIntent = (evidence: Omit<ComparisonElection, "kind">): Intent => ({
  draft: evidence.findings.row,
  election: { kind: "comparison", ...evidence },
  removal: "ifSpare",
});

export function mayElect(state: State, findings: Findings, { isExpired }: { isExpired: boolean }): boolean {
  const { row, ends, wait, unanswered } = findings;
  // A replica that needs no comparison is about to be elected.
  const hasEligible = row.elr.some((broker) => mayLead(row, broker) && canReportEnd(state, row, broker));
  if (ends.length === 0 || unanswered.length > 0 || row.isr.length > 0 || hasEligible) return false;
  if (wait.brokers.length === 0 || isExpired) return true;
  // An added or surplus replica may be empty, so it does not end the wait.
  const hasOriginal = ends.some(({ broker }) => originalOf(row).includes(broker));
  const topic = state.topics.get(row.topicId);
  return hasOriginal && topic !== undefined && allowsUncleanElection(state, topic);
}
