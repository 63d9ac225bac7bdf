import {
  DEAD_LETTER_COPY_KEY,
  DEAD_LETTER_ENABLE_KEY,
  DEAD_LETTER_TOPIC_KEY,
} from "#contract/keys/dead-letter-keys.ts";
import type { SeededRandom } from "../harness/random.ts";
import { DEAD_LETTER_TOPIC } from "./oracle/record-meaning.ts";
import type { TopicPlan } from "./workload.ts";

export interface DeadLetterPlan {
  readonly topic: TopicPlan;
  /** The share group's settings. */
  readonly groupConfig: Readonly<Record<string, string>>;
}

export function deadLetterPlanOf(random: SeededRandom): DeadLetterPlan {
  const partitionCount = random.pick([1, 2]);
  const size = { partitionCount, firstPartitionCount: partitionCount, replicationFactor: 3 };
  const config = {
    "min.insync.replicas": "2",
    // The small limit splits batches, and leaves no room for large records.
    "max.message.bytes": random.pick(["1000", "1000000"]),
    [DEAD_LETTER_ENABLE_KEY]: "true",
  };
  return {
    topic: { name: DEAD_LETTER_TOPIC, ...size, config, keys: null, isOutput: false, hasDeadLetters: true },
    groupConfig: {
      [DEAD_LETTER_TOPIC_KEY]: DEAD_LETTER_TOPIC,
      [DEAD_LETTER_COPY_KEY]: String(random.chance(0.5)),
      "share.delivery.count.limit": random.pick(["2", "3"]),
    },
  };
}
