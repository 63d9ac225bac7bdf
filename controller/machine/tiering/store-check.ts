import type { TopicId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { withOutdatedElr } from "../standing/transitions.ts";
import type { State } from "../state.ts";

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
