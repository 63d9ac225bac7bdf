import { describeThrottle } from "#contract/throttles.ts";
import type { ConditionState } from "../../conditions.ts";
import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";

/** Kafka's tool sets both keys for each broker, and a condition's message must stay short. */
const THROTTLES_MAX = 3;

type Waits = Readonly<Record<"Progressing" | "Degraded" | "Healing", ConditionState>>;

/** Adds the throttle keys that are delaying replicas to the conditions that may be waiting for those replicas. */
export function withThrottles<States extends Waits>(
  states: States,
  status: ClusterOverview | null,
  { config = {} }: ClusterSpec,
): States {
  const throttles = status?.throttles ?? [];
  if (throttles.length === 0) return states;
  const sentences = throttles
    .slice(0, THROTTLES_MAX)
    .map((throttle) => `${describeThrottle(throttle, { isInSpec: throttle.key in config })}.`);
  if (throttles.length > THROTTLES_MAX) sentences.push(`Other throttles: ${throttles.length - THROTTLES_MAX}.`);
  const named = (state: ConditionState): ConditionState =>
    state.status === "True" ? { ...state, message: [state.message, ...sentences].join(" ") } : state;
  const { Progressing, Degraded, Healing } = states;
  return { ...states, Progressing: named(Progressing), Degraded: named(Degraded), Healing: named(Healing) };
}
