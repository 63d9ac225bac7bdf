import type { TopicPlan } from "../workload.ts";
import type { SeededRandom } from "../../harness/random.ts";

export const FAULTS_FROM_MS = 2000;
export const FAULTS_UNTIL_MS = 40_000;
/** Overrides the default, so that a power loss can lose committed records. */
export const UNSYNCED = { "flush.messages": "1000000000" };

export interface MigrationPlan {
  /** Has an idempotent producer and the groups, and may get another partition. */
  readonly orders: TopicPlan;
  /** Has transactions, and may be compacted. */
  readonly payments: TopicPlan;
  /** May be re-created, and may lose committed records on either side. It is never promoted. */
  readonly scratch: TopicPlan;
  readonly hasDeletions: boolean;
  readonly shardCount: number;
  /** `declared` uses the mirror's settings; the others act as `tidemark mirror promote` does. */
  readonly promotion: "declared" | "requested" | "forced" | null;
  /** When the source's clients stop. A promotion that is not forced waits for them. */
  readonly cutoverAtMs: number;
}

function topicOf(name: string, partitionCount: number, config: TopicPlan["config"]): TopicPlan {
  const size = { partitionCount, firstPartitionCount: partitionCount, replicationFactor: 3 };
  return { name, ...size, config: { "segment.bytes": "16384", ...config }, keys: null, isOutput: false };
}

export const isCompacted = ({ config }: Pick<TopicPlan, "config">): boolean => config["cleanup.policy"] === "compact";

export function planOf(random: SeededRandom): MigrationPlan {
  const compaction = { "cleanup.policy": "compact", "segment.ms": "2000", "min.cleanable.dirty.ratio": "0" };
  const promotion = random.pick(["declared", "requested", "requested", "forced", null, null] as const);
  return {
    orders: { ...topicOf("orders", 2, {}), firstPartitionCount: random.pick([1, 2]) },
    payments: topicOf("payments", random.pick([1, 2]), random.chance(0.3) ? compaction : {}),
    scratch: topicOf("scratch", 1, UNSYNCED),
    hasDeletions: random.chance(0.4),
    shardCount: random.pick([1, 1, 2]),
    promotion,
    cutoverAtMs: promotion === null ? FAULTS_UNTIL_MS : random.between(15_000, 30_000),
  };
}

/** Every write is synced by default, so that no fault excuses a difference between the clusters. */
export const brokerConfigOf = (random: SeededRandom): Record<string, string> => ({
  "min.insync.replicas": "2",
  "default.replication.factor": "3",
  "broker.demotion.probation.ms": "1000",
  "broker.session.timeout.ms": String(random.pick([2000, 4000])),
  "replica.lag.time.max.ms": String(random.pick([1000, 3000, 10_000])),
  "auto.create.topics.enable": "false",
  "log.cleaner.backoff.ms": "2000",
  "offsets.topic.num.partitions": "1",
  "offsets.topic.segment.bytes": String(random.pick([4096, 104_857_600])),
  "coordinator.rewrite.delete.delay.ms": String(random.split("rewrite delay").pick([0, 0, 200, 1500])),
  "group.initial.rebalance.delay.ms": "0",
  "transaction.state.log.num.partitions": "1",
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
});
