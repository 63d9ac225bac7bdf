import type { TopicPlan } from "../workload.ts";
import { LATE_MS_MAX } from "../world/object-store.ts";
import type { SeededRandom } from "../../harness/random.ts";

const kindWeights = {
  slowStore: 2,
  failCalls: 3,
  repeatCalls: 1,
  corruptReads: 1,
  storeOutage: 2,
  cutStore: 1,
  deposeUploader: 4,
  electUnclean: 1,
  replaceDisk: 1,
  restoreMetadata: 0.5,
  disableTiering: 0.5,
  disableCopy: 0.5,
} as const;

export type TieringFaultName = keyof typeof kindWeights;

/** The faults of tiered storage in one seed. */
export interface TieringPlan {
  /** Mean time between two faults. */
  readonly intervalMs: number;
  /** Each entry is equally likely. */
  readonly kinds: readonly TieringFaultName[];
  /** From the first fault until the topics that stay become tiered; null: they are created tiered. */
  readonly enablesAtMs: number | null;
  /** Faults also hit the uploads of backup, and topics that are not tiered. */
  readonly isBackedUp?: true;
}

type Config = Record<string, string>;

function configureBrokers(random: SeededRandom, broker: Config): void {
  broker["log.retention.check.interval.ms"] = String(random.pick([100, 300, 2000]));
  broker["remote.log.manager.task.interval.ms"] = String(random.pick([100, 300, 1000]));
  broker["remote.log.segment.bytes"] = String(random.pick([1024, 4096, 16_384]));
  broker["remote.log.segment.ms"] = String(random.pick([700, 3_600_000]));
  broker["remote.log.delete.delay.ms"] = String(LATE_MS_MAX + random.pick([500, 2000]));
  broker["remote.log.orphan.check.interval.ms"] = "5000";
  if (random.chance(0.15)) broker["remote.log.pending.max.bytes"] = "2000";
  if (random.chance(0.1)) broker["remote.log.manager.copy.max.bytes.per.second"] = "30000";
  if (random.chance(0.1)) broker["remote.log.manager.fetch.max.bytes.per.second"] = "100000";
}

/** Sizes so small that nearly all records leave the brokers' disks during a run. */
function configureTopic(random: SeededRandom, topic: Config): void {
  topic["segment.bytes"] = "16384";
  topic["segment.ms"] = String(random.pick([500, 1500, 4000]));
  if (random.chance(0.7)) topic["local.retention.ms"] = String(random.pick([1, 500, 3000]));
  else topic["local.retention.bytes"] = String(random.pick([1, 8000]));
  topic["retention.ms"] = "-1";
}

/** Changes the configs of the brokers and the topics, so that all topics are tiered. */
export function tieringPlanOf(
  random: SeededRandom,
  { broker, topics, volatileTopic }: { broker: Config; topics: readonly TopicPlan[]; volatileTopic: TopicPlan },
): TieringPlan {
  configureBrokers(random, broker);
  const enablesAtMs = random.chance(0.15) ? random.between(0, 8000) : null;
  for (const topic of [...topics, volatileTopic]) {
    const config = topic.config as Config;
    configureTopic(random, config);
    if (enablesAtMs === null || topic === volatileTopic) config["remote.storage.enable"] = "true";
    if (topic.isOutput || topic === volatileTopic || enablesAtMs !== null) continue;
    if (random.chance(0.15)) config["retention.bytes"] = String(random.pick([17_000, 40_000]));
    if (random.chance(0.1)) config["retention.ms"] = String(random.pick([5000, 10_000]));
  }
  const names = Object.keys(kindWeights) as TieringFaultName[];
  const kinds = names.flatMap((name) =>
    new Array<TieringFaultName>(Math.floor(kindWeights[name] * random.pick([0, 1, 1, 3]))).fill(name),
  );
  return { intervalMs: random.pick([1000, 2000]), kinds: kinds.length === 0 ? names : kinds, enablesAtMs };
}
