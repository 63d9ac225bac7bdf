import { assert } from "#base/assert.ts";
import { type BrokerId, NO_BROKER } from "#base/ids.ts";
import { hasFailed, isDamaged } from "#contract/partition-damage.ts";
import { isUncompared } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { greatestEnd } from "../log-comparison/best-log.ts";
import { isCleanElection, rowAfterComparison } from "../log-comparison/election.ts";
import type { Findings } from "../log-comparison/findings.ts";
import { type IsrChange, settleMembership } from "../standing/elr.ts";
import { isAlive, isLeaving, type State } from "../state.ts";
import type { Election, MemberElection } from "./intent.ts";

/* The only file that chooses leaders. grounds.ts checks every choice. */

/** Why a replica may lead. The grounds are not stored. */
export type Grounds =
  | "sameLeader"
  /** The partition is new or is being restored, so it has no committed record yet. */
  | "created"
  | "inSync"
  /** The replica is in the ELR, and the ISR is empty. */
  | "eligible"
  | "handedOver"
  /** The old leader has resigned in favour of this follower. */
  | "conflict"
  /** The replica has the best log, and no committed record can be missing from it. */
  | "compared"
  /** The replica has the best of the reported logs, but committed records may be lost. */
  | "lossy";

export interface Choice {
  /** The draft with its leader. A leader from outside the ISR has joined the ISR. */
  readonly row: PartitionRow;
  /** Null: no replica may lead, so the partition is offline. */
  readonly grounds: Grounds | null;
}

export function chooseLeader(state: State, draft: PartitionRow, election: Election): Choice {
  switch (election.kind) {
    case "members":
      return chooseMember(state, draft, election);
    case "handOver":
      return { row: { ...draft, leader: election.answer.target }, grounds: "handedOver" };
    case "conflict": {
      const row = ledBy(draft, election.report.conflict.follower, election.membership);
      return { row: { ...row, synced: false }, grounds: "conflict" };
    }
    case "comparison":
      return chooseBestLog(state, election.findings);
  }
}

/** @param draft  has every live replica in its ISR. */
export function chooseFirstLeader(state: State, draft: PartitionRow): Choice {
  const { row, grounds } = chooseMember(state, draft, { kind: "members" });
  return { row, grounds: grounds === null ? null : "created" };
}

function chooseMember(state: State, draft: PartitionRow, { dead, successor }: MemberElection): Choice {
  const isLive = (broker: BrokerId): boolean => isAlive(state, broker) && dead?.has(broker) !== true;
  if (draft.isr.includes(draft.leader) && isLive(draft.leader)) return { row: draft, grounds: "sameLeader" };
  const hasIsr = draft.isr.length > 0;
  const members = hasIsr ? draft.isr : draft.elr;
  const candidates = draft.replicas.filter(
    (broker) => members.includes(broker) && isLive(broker) && !isUncompared(draft, broker) && !hasFailed(draft, broker),
  );
  const leader = preferredOf(state, draft, { candidates, successor });
  if (leader === undefined) return { row: { ...draft, leader: NO_BROKER }, grounds: null };
  if (hasIsr) return { row: { ...draft, leader }, grounds: "inSync" };
  return { row: ledBy(draft, leader, { isr: [leader] }), grounds: "eligible" };
}

/**
 * Every candidate may lead. One that is shutting down or demoted leads only if no other can. Then the successor is
 * preferred, then an intact replica, then the first in assignment order.
 */
function preferredOf(
  state: State,
  row: PartitionRow,
  { candidates, successor }: { candidates: readonly BrokerId[]; successor: BrokerId | undefined },
): BrokerId | undefined {
  const staying = candidates.filter((broker) => !isLeaving(state, broker));
  const preferred = staying.length > 0 ? staying : candidates;
  if (successor !== undefined && preferred.includes(successor)) return successor;
  return preferred.find((broker) => !isDamaged(row, broker)) ?? preferred[0];
}

function chooseBestLog(state: State, findings: Findings): Choice {
  const best = greatestEnd(findings.row, findings.ends);
  assert(best !== null, "an election by log comparison has a candidate");
  const row = { ...rowAfterComparison(state, findings, best), leader: best.broker };
  return { row, grounds: isCleanElection(findings) ? "compared" : "lossy" };
}

function ledBy(draft: PartitionRow, leader: BrokerId, membership: IsrChange): PartitionRow {
  const led = { ...draft, leader };
  return { ...led, ...settleMembership(led, membership) };
}
