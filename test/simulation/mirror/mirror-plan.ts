import type { TieringPlan } from "../tiering/tiering-plan.ts";
import type { TopicPlan } from "../workload.ts";
import type { SeededRandom } from "../../harness/random.ts";

export const MIRRORED_TOPIC = "mirrored";
/** The producers that a broker has memory for; see world/few-producers.ts. */
export const PRODUCERS_MAX = 160;

/** What is mirrored in one seed, and how it is promoted. */
export interface MirrorPlan {
  readonly topic: TopicPlan;
  readonly isCompacted: boolean;
  /** The source's first offset. The oracle has an entry for each offset, which limits it. */
  readonly firstOffset: number;
  /** The source has had more producers than a broker has memory for. */
  readonly hasManyProducers: boolean;
  /** The source's log start moves, sometimes past the mirror's position. */
  readonly hasRetention: boolean;
  readonly processCount: number;
  /** The promotion starts then, or after the last fault. */
  readonly promotesAtMs: number;
  readonly isForced: boolean;
}

/** Sets the brokers' `config` as a compacted topic needs it. */
export function mirrorPlanOf(random: SeededRandom, broker: Record<string, string>): MirrorPlan {
  const [isCompacted, hasRetention] = [random.chance(0.4), random.chance(0.4)];
  const config: Record<string, string> = { "min.insync.replicas": "2", "segment.bytes": "16384" };
  config["segment.ms"] = String(random.pick([500, 2000]));
  if (isCompacted) {
    config["cleanup.policy"] = hasRetention ? "compact,delete" : "compact";
    config["min.cleanable.dirty.ratio"] = random.pick(["0", "0.2"]);
    config["delete.retention.ms"] = String(random.pick([500, 2000]));
    broker["log.cleaner.backoff.ms"] ??= String(random.pick([100, 500]));
  }
  const partitionCount = random.pick([1, 2]);
  const size = { partitionCount, firstPartitionCount: partitionCount, replicationFactor: 3 };
  return {
    topic: { name: MIRRORED_TOPIC, ...size, config, keys: null, isOutput: false, isMirrored: true },
    isCompacted,
    firstOffset: random.pick([0, 0, 70, 3000]),
    hasManyProducers: random.chance(0.15),
    hasRetention,
    processCount: random.pick([1, 2]),
    promotesAtMs: random.between(5000, 24_000),
    isForced: random.chance(0.5),
  };
}

/** Only a lossy election makes a leader restore markers, or close its log again. */
export function withMoreUncleanElections(plan: TieringPlan): TieringPlan {
  const elections = new Array<"electUnclean">(Math.ceil(plan.kinds.length / 4)).fill("electUnclean");
  return { ...plan, kinds: [...plan.kinds, ...elections] };
}
