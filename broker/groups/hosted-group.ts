import type { TopicPartition } from "./offsets/committed-offsets.ts";
import type { CommittedOffset, GroupKind } from "./group-records.ts";

/** The offsets of one commit. */
export type Commits = readonly (TopicPartition & { readonly value: CommittedOffset })[];

/** Who commits, as the request says. */
export interface Committer {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** Of a member of KIP-848 its epoch; −1: it does not say. */
  readonly generationId: number;
}

/** A group at its coordinator. Each kind has its members; offsets and records are kept alike for all. */
export interface HostedGroup {
  readonly kind: GroupKind;
  /** An estimate of its memory, besides its offsets and records. */
  readonly memoryBytes: number;
  /** Nobody is in the group, or about to join. */
  readonly isEmpty: boolean;
  /** It never had members: without offsets nothing is known of it. */
  readonly isUnused: boolean;
  /** Since when it has had no members, by the wall clock. −∞: it has some, or never had any. */
  readonly emptySinceMs: number;
  /** Whether `readTopics` is going to stay for now: offsets of other topics may expire. */
  readonly isSettled: boolean;
  /** The topics that its members read; null while that is not known. */
  readTopics(): ReadonlySet<string> | null;
  /** When `advance` has to be called, in monotonic milliseconds. */
  readonly nextDeadlineMs: number;
  advance(nowMs: number): void;
  /** Kafka's error code for a commit. */
  commitProblem(who: Committer, commits: Commits, nowMs: number): number;
  /** The same for a commit in a transaction. */
  transactionalCommitProblem(who: Committer, commits: Commits): number;
  /** The group is deleted, or another broker coordinates it. Waiting members get the error code. */
  end(errorCode: number): void;
}
