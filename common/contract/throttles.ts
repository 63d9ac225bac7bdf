import type { BrokerId, PartitionIndex, TopicId } from "../base/ids.ts";
import { shellCommand } from "../base/shell-command.ts";
import type { PartitionRow } from "./rows.ts";

export const LEADER_RATE_KEY = "leader.replication.throttled.rate";
export const FOLLOWER_RATE_KEY = "follower.replication.throttled.rate";
export type RateKey = typeof LEADER_RATE_KEY | typeof FOLLOWER_RATE_KEY;

/** The topic key that lists the replicas to which a rate applies. */
export const REPLICAS_KEYS: Readonly<Record<RateKey, string>> = {
  [LEADER_RATE_KEY]: "leader.replication.throttled.replicas",
  [FOLLOWER_RATE_KEY]: "follower.replication.throttled.replicas",
};

/** Ends the throttles of all running reassignments, too. */
export const UNSET_THROTTLE_COMMAND = `tidemark configs unset --broker all ${LEADER_RATE_KEY}`;

/**
 * The throttle of the running reassignment in bytes per second. A row that 0.3.0 stored may have the field after the
 * reassignment has ended, so it is ignored unless an administrator's reassignment is adding replicas.
 */
export const moveThrottleOf = (row: Pick<PartitionRow, "adding" | "moveCause" | "moveThrottle">): number | undefined =>
  row.adding.length > 0 && row.moveCause === undefined ? row.moveThrottle : undefined;

/** A leader's report: a rate key has delayed its pushes to one follower since the previous report. */
export interface ThrottleDelay {
  readonly key: RateKey;
  readonly bytesPerSecond: number;
  readonly follower: BrokerId;
  readonly partitionCount: number;
  /** One of the delayed partitions. */
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

/** One setting of a rate key that is delaying out-of-sync replicas. */
export interface ThrottleStatus {
  readonly key: RateKey;
  readonly bytesPerSecond: number;
  /** The broker id for which the key is set, or "all". Null: the key is in the brokers' static configuration. */
  readonly setFor: string | null;
  /** Whether the key applies because topics list the replicas (`REPLICAS_KEYS`). */
  readonly isListed: boolean;
  readonly replicaCount: number;
  /** The brokers of the delayed replicas. */
  readonly followers: readonly BrokerId[];
  /** One of the delayed partitions. */
  readonly topic: string;
  readonly partition: number;
}

/**
 * Says what a throttle delays and how to remove it.
 * @param options.data  The data directory of a local cluster, for the command.
 * @param options.isInSpec  The Cluster sets the key, so the operator would set it again after `configs unset`.
 */
export function describeThrottle(
  { key, bytesPerSecond, setFor, isListed, replicaCount, followers, topic, partition }: ThrottleStatus,
  { data, isInSpec = false }: { data?: string; isInSpec?: boolean } = {},
): string {
  const replicas = replicaCount === 1 ? "1 replica" : `${replicaCount} replicas`;
  const example = `${topic}-${partition}${replicaCount === 1 ? "" : ", …"}`;
  const listed = isListed ? `, listed in ${REPLICAS_KEYS[key]}` : "";
  const delay = `${key}=${bytesPerSecond} is delaying ${replicas} on broker ${followers.join(", ")}`;
  const where = data === undefined ? [] : ["--data", data];
  const advice =
    setFor === null || (setFor === "all" && isInSpec)
      ? "raise or remove it in the Cluster's spec.config"
      : `to remove it, run \`${shellCommand(["configs", "unset", "--broker", setFor, key, ...where])}\``;
  return `${delay} (${example}${listed}); ${advice}`;
}
