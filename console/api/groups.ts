/* Groups and transactions. Offsets and producer ids are decimal text; times are milliseconds since the epoch. */
import type { PartialSum } from "#base/partial-sum.ts";
import type { NoInput } from "./no-input.ts";
import type { GroupState } from "./cluster-state.ts";

export type GroupType = GroupState["type"];

export interface Place {
  readonly topic: string;
  readonly partition: number;
}

export type PartitionCondition =
  | "caught-up"
  /** Only transaction markers, aborted records and compacted offsets follow the committed offset. */
  | "markers-only"
  | "lagging"
  /** A member owns the partition and a record waits, but the committed offset does not advance. */
  | "stuck"
  /** The next record belongs to an open transaction, so a read_committed consumer cannot read it. */
  | "blocked"
  /** The committed offset is below the log start offset, or above the end offset. */
  | "out-of-range"
  | "uncommitted"
  /** The partition has no leader, or its leader or share coordinator does not respond. */
  | "unavailable";

export interface GroupPartition extends Place {
  readonly condition: PartitionCondition;
  /** For a share group, the start offset of the share partition. */
  readonly committed: string | null;
  /** The share coordinator did not return the start offset. */
  readonly isOffsetUnknown?: true;
  readonly start: string | null;
  readonly end: string | null;
  /** As common/protocol/lag.ts defines it. 0 if the condition is `markers-only`. */
  readonly lagRecords: number | null;
  /** The first record that the group has not consumed. The timestamp is from the header of its batch. */
  readonly next: { readonly offset: string; readonly timestampMs: number | null } | null;
  /** Since when the console has seen a record wait at `committed`. Unless `isExact`, the wait started earlier. */
  readonly wait: { readonly sinceMs: number; readonly isExact: boolean } | null;
  /** Indexes into the group's members. Only a share group assigns a partition to several. */
  readonly members: readonly number[];
}

export interface GroupMember {
  readonly id: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
}

/** The most important reason for a group's lag. */
export type LagCause =
  | "not-consumers"
  | "out-of-range"
  | "rebalancing"
  | "no-members"
  | "blocked"
  | "stuck"
  | "unavailable"
  /** The group has members, but none of them owns a partition that lags. */
  | "unassigned"
  | "lagging"
  | "no-offsets"
  | "markers-only"
  | "caught-up";

export interface GroupSummary {
  readonly id: string;
  readonly cause: LagCause;
  readonly memberCount: number;
  readonly lagRecords: number | null;
  /** The lag of some partitions is not known, so `lagRecords` is a minimum, or null. */
  readonly isLagPartial: boolean;
  /** The age of the oldest next record, among the partitions for which it is known. */
  readonly lagMs: number | null;
}

export interface GroupDetail extends GroupSummary {
  readonly atMs: number;
  readonly type: GroupType;
  readonly state: string;
  readonly protocolType: string;
  readonly assignor: string;
  readonly members: readonly GroupMember[];
  /** Sorted by topic and partition. Topics that the viewer may not describe are omitted. */
  readonly partitions: readonly GroupPartition[];
  /** The partitions of the group's topics that have no committed offset, and about how many records they hold. */
  readonly uncommitted: { readonly partitionCount: number; readonly records: PartialSum };
  /** The partition that shows `cause` best, and the number of partitions to which the cause applies. */
  readonly focus: { readonly partition: GroupPartition; readonly count: number } | null;
  /** The transaction that blocks the partition in focus; null if no coordinator shows it to the viewer. */
  readonly blocker: { readonly transactionalId: string; readonly startMs: number | null } | null;
  /** A topic whose next records are not known, because the viewer may not read it. */
  readonly unreadableTopic: string | null;
  /** As configured, so it may not exist. Null if the group has none, or the viewer may not describe its configs. */
  readonly deadLetterTopic: string | null;
  readonly mayReset: boolean;
  readonly mayDelete: boolean;
}

export type OffsetTarget =
  | { readonly kind: "earliest" | "latest" }
  | { readonly kind: "time"; readonly timestampMs: number }
  | { readonly kind: "offset"; readonly offset: string }
  /** `by` may be negative. */
  | { readonly kind: "shift"; readonly by: string };

export interface TopicSelection {
  readonly topic: string;
  /** Null selects all. */
  readonly partitions: readonly number[] | null;
}

/** Null is the absence of a committed offset. */
export interface OffsetChange extends Place {
  readonly from: string | null;
  readonly to: string | null;
}

export interface PreviewedChange extends OffsetChange {
  /** About how many records are skipped or, if negative, repeated. Null without a committed offset. */
  readonly skippedRecords: number | null;
  /** From `to` to the end offset. This is not the lag, which ends at the last record. */
  readonly offsetsToEnd: number;
}

export interface ResetPreview {
  readonly changes: readonly PreviewedChange[];
  /** Why the reset could not be undone; null if it can. */
  readonly whyNoUndo: string | null;
}

export type ResetOutcome =
  | { readonly kind: "applied" }
  /** Nothing was changed: the group has members. */
  | { readonly kind: "active"; readonly memberCount: number }
  /** Nothing was changed: the group or the log has changed since the offsets were computed. */
  | { readonly kind: "stale"; readonly reason: string };

export interface Transaction {
  readonly transactionalId: string;
  /** Ongoing, or one of Kafka's Prepare states. */
  readonly state: string;
  readonly producerId: string;
  readonly producerEpoch: number;
  readonly startMs: number | null;
  readonly timeoutMs: number;
  readonly coordinator: number;
  readonly partitions: readonly Place[];
}

/** A transaction that is open in a partition, and that no coordinator will end. */
export interface HangingTransaction extends Place {
  readonly producerId: string;
  readonly startOffset: string;
  readonly lastWriteMs: number;
}

export const SUMMARIES_MAX = 100;
export const RESET_PARTITIONS_MAX = 10_000;

export interface GroupsApi {
  /** Groups that cannot be described are omitted. */
  "groups.summaries": {
    input: { groups: readonly { readonly id: string; readonly type: GroupType }[] };
    output: readonly GroupSummary[];
  };
  "groups.describe": { input: { id: string }; output: GroupDetail };
  "groups.previewReset": {
    input: { id: string; topics: readonly TopicSelection[]; target: OffsetTarget };
    output: ResetPreview;
  };
  /** Commits each `to` if every `from` is still committed. An undo may restore offsets that are outside the log. */
  "groups.reset": { input: { id: string; changes: readonly OffsetChange[]; isUndo: boolean }; output: ResetOutcome };
  "groups.delete": { input: { id: string }; output: null };
  /** Oldest first. */
  "transactions.list": { input: NoInput; output: { atMs: number; transactions: readonly Transaction[] } };
  /** Skips the topics that the viewer may not read, and those with an offline partition. */
  "transactions.findHanging": {
    input: NoInput;
    output: { atMs: number; hanging: readonly HangingTransaction[]; searchedTopics: number; skippedTopics: number };
  };
  /** Fails if the id's open transaction is a later one. */
  "transactions.abort": { input: Pick<Transaction, "transactionalId" | "producerId" | "startMs">; output: null };
  "transactions.abortHanging": { input: Omit<HangingTransaction, "lastWriteMs">; output: null };
}
