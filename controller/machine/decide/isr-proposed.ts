import type { BrokerId } from "#base/ids.ts";
import type { IsrProposal } from "#contract/control.ts";
import { isExcludedByDemotion } from "#contract/demoted-replicas.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import { awaitsComparison, isDeclaredLost } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { settledLoss } from "../lossy-epoch.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { isSameProcess } from "../restart.ts";
import { withCompared, withIncomplete } from "../standing/transitions.ts";
import { partitionOf, type State } from "../state.ts";

/**
 * A leader wishes another ISR: compare-and-swap on leader epoch and partition epoch, each member by the process that
 * the leader saw. Success is the newer row; a refusal is definite.
 */
export function decideIsrProposed(state: State, event: Extract<Event, { kind: "isrProposed" }>): Decision {
  const { broker, proposal } = event;
  const refuse = (reason: string): Decision => decided([], { kind: "isrRefused", reason });
  const row = partitionOf(state, proposal);
  const topic = state.topics.get(proposal.topicId);
  if (row === null || topic === undefined) return refuse("no such partition");
  if (row.leader !== broker) return refuse(`broker ${broker} is not the leader`);
  if (row.leaderEpoch !== proposal.leaderEpoch) return refuse(`the leader epoch is ${row.leaderEpoch}`);
  if (row.partitionEpoch !== proposal.partitionEpoch) return refuse(`the partition epoch is ${row.partitionEpoch}`);
  const problem = memberProblem(state, row, proposal);
  if (problem !== null) return refuse(problem);
  const isr = proposal.isr.map((member) => member.broker);
  const notWhole = (proposal.incomplete ?? []).filter((member) => !isr.includes(member));
  // The leader has also compared the log of each replica that it adds.
  const added = isr.filter((id) => !row.isr.includes(id));
  const confirmed = row.isr.filter((id) => proposal.compared?.includes(id) === true);
  const compared = awaitsComparison(row) ? withCompared(row, [...added, ...confirmed]) : row;
  const doubted = notWhole.length > 0 ? withIncomplete(compared, notWhole) : compared;
  const draft = { ...doubted, ...settledLoss({ ...row, isr }) };
  const changes = rowChanges(state, row, { draft, membership: { isr, notWhole }, removal: "ifSpare" });
  return changes.length === 0 ? refuse("the ISR is unchanged") : decided(changes);
}

function memberProblem(state: State, row: PartitionRow, proposal: IsrProposal): string | null {
  const seen = new Set<BrokerId>();
  for (const { broker, brokerEpoch } of proposal.isr) {
    if (seen.has(broker)) return `broker ${broker} is listed twice`;
    seen.add(broker);
    if (!row.replicas.includes(broker)) return `broker ${broker} is not a replica`;
    const record = state.brokers.get(broker);
    if (record === undefined || record.isFenced) return `broker ${broker} has no session`;
    if (!isSameProcess({ proposed: brokerEpoch, registered: record.epoch })) {
      return `broker ${broker} has registered again`;
    }
    if (record.isShuttingDown && !row.isr.includes(broker)) return `broker ${broker} is shutting down`;
    if (!row.isr.includes(broker) && isExcludedByDemotion(row, broker, (id) => state.brokers.get(id))) {
      return `broker ${broker} is demoted`;
    }
    if (hasFailed(row, broker) && !row.isr.includes(broker)) return `the replica on broker ${broker} has failed`;
    if (isDeclaredLost(row, broker)) return `broker ${broker} has not set aside its copy, which was declared lost`;
  }
  return seen.has(row.leader) ? null : "the proposed ISR does not include the leader";
}
