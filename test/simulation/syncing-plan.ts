import { LONG_MAX } from "#contract/keys/constants.ts";
import { UNSYNCED } from "#contract/sync-default.ts";
import type { RunForm, RunPlan, Syncing } from "./plan.ts";
import type { SeededRandom } from "../harness/random.ts";

const DEFAULT_SHARE = 0.5;
/** Of the other seeds. */
const TOPICS_OFF_SHARE = 0.2;

const TOPIC_KEY = "flush.messages";

/** These faults aim at unsynced writes. */
const needsUnsynced = ({ outageVariant, degradation }: RunPlan): boolean =>
  outageVariant === "lull" || outageVariant === "write-back" || degradation?.scenario.needs === "noFlush";

function drawSyncing(plan: RunPlan, random: SeededRandom): Syncing {
  if (needsUnsynced(plan)) return "brokers-off";
  if (random.chance(DEFAULT_SHARE)) return "default";
  return random.chance(TOPICS_OFF_SHARE) ? "topics-off" : "brokers-off";
}

/** Changes the settings of the plan's topics in place, because other parts of the plan refer to them. */
export function withSyncing(plan: RunPlan, form: RunForm, random: SeededRandom): RunPlan {
  const syncing = form.syncing ?? drawSyncing(plan, random);
  const { cluster, workload } = plan;
  if (syncing === "brokers-off") {
    return { ...plan, cluster: { ...cluster, config: { ...cluster.config, ...UNSYNCED } } };
  }
  for (const topic of [...workload.topics, workload.volatileTopic]) {
    const config = topic.config as Record<string, string>;
    if (syncing === "default") delete config[TOPIC_KEY];
    else if (!topic.isMirrored) config[TOPIC_KEY] ??= LONG_MAX;
  }
  return plan;
}
