import type { Protocol } from "../classic/member.ts";
import type { Partitions } from "./assignment.ts";
import type { CurrentAssignment } from "./reconciliation-state.ts";

/** What a member has said of itself. */
export interface MemberMetadata {
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly topics: readonly string[];
  /** A regular expression for further topics. */
  readonly topicRegex: string | null;
  readonly assignor: string | null;
  /** What it joined with, if it speaks the classic protocol. */
  readonly classic: ClassicPart | null;
}

export interface ClassicPart {
  readonly sessionTimeoutMs: number;
  readonly protocols: readonly Protocol[];
}

/** The topics that a regular expression stands for. */
export interface ResolvedRegex {
  readonly topics: readonly string[];
  /** When they were looked for, by the wall clock. */
  readonly atMs: number;
}

/** A change of a group, as one record says it. Null deletes. */
export type ConsumerGroupChange =
  | { readonly kind: "group"; readonly value: { readonly epoch: number; readonly topicsHash: number } }
  | { readonly kind: "target"; readonly value: { readonly epoch: number } }
  | { readonly kind: "member"; readonly member: string; readonly value: MemberMetadata | null }
  | { readonly kind: "memberTarget"; readonly member: string; readonly value: Partitions | null }
  | { readonly kind: "current"; readonly member: string; readonly value: CurrentAssignment | null }
  | { readonly kind: "regex"; readonly regex: string; readonly value: ResolvedRegex | null };
