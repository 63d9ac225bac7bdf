import type { TopicId } from "#base/ids.ts";
import type { Partitions } from "../../consumer/assignment.ts";

/** What a member has said of itself. */
export interface ShareMember {
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly topics: readonly string[];
}

/** What a member has been told to read. */
export interface ShareCurrent {
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly assigned: Partitions;
}

export interface NamedPartitions {
  readonly name: string;
  readonly partitions: ReadonlySet<number>;
}

/**
 * For which partitions share coordinators keep what the group has done. It says so before they are asked for it: the
 * next coordinator of the group knows what it has to ask for again, or to have deleted.
 */
export interface KeptPartitions {
  readonly initializing: ReadonlyMap<TopicId, NamedPartitions>;
  readonly initialized: ReadonlyMap<TopicId, NamedPartitions>;
  /** Names of topics. */
  readonly deleting: ReadonlyMap<TopicId, string>;
}

/** A change of a group, as one record says it. Null deletes. */
export type ShareGroupChange =
  | { readonly kind: "group"; readonly value: { readonly epoch: number; readonly topicsHash: number } }
  | { readonly kind: "target"; readonly value: { readonly epoch: number } }
  | { readonly kind: "member"; readonly member: string; readonly value: ShareMember | null }
  | { readonly kind: "memberTarget"; readonly member: string; readonly value: Partitions | null }
  | { readonly kind: "current"; readonly member: string; readonly value: ShareCurrent | null }
  | { readonly kind: "kept"; readonly value: KeptPartitions };
