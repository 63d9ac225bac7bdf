import { TidemarkError } from "#base/errors.ts";
import type { ObjectMeta } from "../../ports/kubernetes.ts";

/** Spec of a `MetadataShard` object. Root: says what counts. Rows: a shard of rows, or a page of the journal. */
export interface ShardSpec {
  readonly kind: "Root" | "Rows";
  /** Of the write that left the object as it is. */
  readonly controllerEpoch: number;
  readonly sequence: number;
  /** Incarnation of the controller that wrote it. */
  readonly writer: string;
  /** Text that only the store reads; one string, so that the API server tracks no fields in it. */
  readonly data: string;
}

/** A `MetadataShard` object as read. Labels and annotations that others have set are kept. */
export interface ShardObject {
  readonly metadata: ObjectMeta;
  readonly spec: ShardSpec;
}

/**
 * `unknown`: no answer in time, or one that says nothing of the outcome. `refused`: the API server says that it will
 * not have it (rights, quota, policy, size), and nothing was written.
 */
export type ShardReply<T> =
  | { readonly kind: "ok"; readonly value: T }
  | { readonly kind: "missing" }
  | { readonly kind: "conflict" }
  | { readonly kind: "unknown"; readonly reason: string }
  | { readonly kind: "refused"; readonly reason: string };

/** The `MetadataShard` objects of one cluster. Never rejects. */
export interface ShardObjects {
  /** A quorum read. */
  get(name: string): Promise<ShardReply<ShardObject>>;
  /**
   * Every one that carries the cluster's label, all as of one moment: now, or any since the write with the resource
   * version `notOlderThan`. The API server answers the latter from its cache. For the former it may have to read and
   * decode the objects of every cluster in the namespace. `conflict`: the cache is not that new.
   */
  list(notOlderThan?: string): Promise<ShardReply<readonly ShardObject[]>>;
  /** `conflict`: there is one of that name. */
  create(object: ShardObject): Promise<ShardReply<ShardObject>>;
  /** Compare-and-swap on `metadata.resourceVersion`. */
  replace(object: ShardObject): Promise<ShardReply<ShardObject>>;
}

export const rootName = (cluster: string): string => `${cluster}-root`;
export const shardName = (cluster: string, number: number): string => `${cluster}-${number}`;
/** With a hyphen before the number it could be the name of another Cluster's shard. */
export const pageName = (cluster: string, number: number): string => `${cluster}-page${number}`;

export const isSameSpec = (a: ShardSpec, b: ShardSpec): boolean =>
  a.data === b.data &&
  a.sequence === b.sequence &&
  a.controllerEpoch === b.controllerEpoch &&
  a.writer === b.writer &&
  a.kind === b.kind;

/** What was read; null when there is no such object. @throws TidemarkError STORE_FAILED */
export function valueOf<T>(reply: ShardReply<T>): T | null {
  if (reply.kind === "ok") return reply.value;
  if (reply.kind === "missing") return null;
  const reason = "reason" in reply ? reply.reason : reply.kind;
  throw new TidemarkError("STORE_FAILED", `the MetadataShard objects cannot be read: ${reason}`);
}

export const lost = (name: string, how = ""): TidemarkError =>
  new TidemarkError(
    "STORE_LOST",
    `MetadataShard ${name} is missing${how}; restore it, or recover the metadata from the brokers`,
  );
