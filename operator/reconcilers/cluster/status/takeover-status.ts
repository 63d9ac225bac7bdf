import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { type ConditionState, condition, conditionOf, conditionsOf, hasBeenReady } from "../../conditions.ts";
import type { Status } from "../../status-writer.ts";
import { summaryOf } from "../../summary.ts";

const DECLINED = "UnsupportedUpgrade";

/** `Ready` of a Cluster that the operator does not take over. */
export const declinedCondition = (refusal: string): ConditionState => condition("False", DECLINED, refusal);

export const isDeclined = (cluster: ClusterResource): boolean => conditionOf(cluster, "Ready")?.reason === DECLINED;

/** The status before the takeover. Only `Ready` and its summaries change: the previous operator may return. */
export function statusBeforeTakeover(cluster: ClusterResource, ready: ConditionState, now: string): Status {
  const { generation = 0 } = cluster.metadata;
  const { conditions: previous = [], lastHeartbeatTime: _, ...kept } = cluster.status ?? {};
  const changed = conditionsOf({ Ready: ready, ...summaryOf(ready, []) }, { previous, generation, now });
  const others = previous.filter(({ type }) => !changed.some((one) => one.type === type));
  return {
    ...kept,
    observedGeneration: generation,
    initialized: hasBeenReady(cluster),
    conditions: [...changed, ...others],
  };
}
