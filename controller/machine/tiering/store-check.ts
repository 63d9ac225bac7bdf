import type { TopicId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import type { Decision } from "../decision.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { withOutdatedElr } from "../standing/transitions.ts";
import { hasLeader, partitionOf, type State } from "../state.ts";
import { hasObjectStore, usesStore } from "./store-location.ts";

/**
 * Sets `awaitsStore` wherever the decision elects a leader of a tiered topic from outside the ISR and ELR. It covers
 * every kind of election, so none can forget the mark. Later elections keep the mark until a leader has checked.
 */
export function withStoreChecks(state: State, decision: Decision): Decision {
  if (decision.commits.length === 0 || !hasObjectStore(state)) return decision;
  const marked = (change: Change): Change =>
    change.kind === "partition" && isElectedFromOutside(state, change.row)
      ? { kind: "partition", row: { ...change.row, awaitsStore: true } }
      : change;
  return { ...decision, commits: decision.commits.map((changes) => changes.map(marked)) };
}

function isElectedFromOutside(state: State, row: PartitionRow): boolean {
  if (!hasLeader(row) || row.awaitsRestore === true || !usesStore(state.topics.get(row.topicId))) return false;
  const before = partitionOf(state, row);
  if (before === null) return false;
  // A member that has lost its page cache may leave the ISR and be elected uncleanly in one commit.
  const isLossy = row.lossyEpoch !== undefined && row.lossyEpoch > before.leaderEpoch;
  // The winner of a clean log comparison has every record of an ELR member.
  return isLossy || (hasLeader(before) && !before.isr.includes(row.leader) && !before.elr.includes(row.leader));
}

/**
 * The leader may have taken records from the object store that the ELR's logs lack. Those replicas are still awaited,
 * but none of them may lead without a check of its own.
 */
export const withStoreChecked = (state: State, row: PartitionRow): Change[] =>
  rowChanges(state, row, { draft: { ...withOutdatedElr(row), awaitsStore: undefined } });

export const withoutStoreCheck = (state: State, row: PartitionRow): Change[] =>
  row.awaitsStore === true ? rowChanges(state, row, { draft: { ...row, awaitsStore: undefined } }) : [];

/** For a topic that is no longer tiered. */
export const withoutStoreChecks = (state: State, topicId: TopicId): Change[] =>
  (state.partitions.get(topicId) ?? []).flatMap((row) => withoutStoreCheck(state, row));
