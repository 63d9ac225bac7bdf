import { NO_BROKER } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import { settleMembership } from "../standing/elr.ts";
import { withCurrentStandings } from "../standing/revision.ts";
import { isSameRow } from "../standing/row-comparison.ts";
import type { State } from "../state.ts";
import { needsLeaderEpoch, withNextEpochs } from "./epochs.ts";
import { hasGrounds } from "./grounds.ts";
import type { Intent } from "./intent.ts";
import { chooseLeader } from "./leader.ts";
import { withoutSpareReplicas } from "./removal.ts";
import { withWaits } from "./waits.ts";

/**
 * The row that follows from an intent. Every change of a partition's row is built here (docs/adr/0089).
 *
 * @returns the same object if nothing changes.
 */
export function nextRow(state: State, row: PartitionRow, intent: Intent): PartitionRow {
  const { leaderEpoch, partitionEpoch } = row;
  const leader = intent.deposesLeader === true ? NO_BROKER : row.leader;
  const isAsStored = intent.draft === undefined && leader === row.leader;
  let draft: PartitionRow = isAsStored ? row : { ...(intent.draft ?? row), leader, leaderEpoch, partitionEpoch };

  // 1. Membership: the ISR, and the ELR that follows from it.
  if (intent.membership !== undefined) draft = { ...draft, ...settleMembership(draft, intent.membership) };

  // 2. Leader. A choice without grounds is a bug, which leaves only this partition without a leader.
  if (intent.election !== undefined) {
    const choice = chooseLeader(state, draft, intent.election);
    draft = hasGrounds(state, intent, choice) ? choice.row : { ...draft, leader: NO_BROKER };
  }

  // 3. Removal of replicas, which needs a leader that stays.
  const isTargetSynced = intent.removal === "targetSynced";
  if (intent.removal !== undefined) draft = withoutSpareReplicas(state, draft, { isTargetSynced });

  // 4. Waits: for the object store before the leader serves, and for a sync before a removed copy is deleted.
  draft = withWaits(state, { before: row, after: draft, isTargetSynced });

  draft = withCurrentStandings(row, draft);
  const startsLeaderEpoch = intent.startsLeaderEpoch === true || needsLeaderEpoch({ before: row, after: draft });
  if (!startsLeaderEpoch && isSameRow(draft, row)) return row;

  // 5. Epochs.
  return withNextEpochs(draft, { startsLeaderEpoch });
}

/** The change that stores `next`, or none if it is the same row. */
export const changesBetween = (row: PartitionRow, next: PartitionRow): Change[] =>
  next === row ? [] : [{ kind: "partition", row: next }];

/** The change that follows from an intent, or none. */
export const rowChanges = (state: State, row: PartitionRow, intent: Intent): Change[] =>
  changesBetween(row, nextRow(state, row, intent));
