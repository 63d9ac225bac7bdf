import type { BrokerId } from "#base/ids.ts";
import type { DemotionProgress } from "#contract/demotion.ts";
import type { ReplicaLag } from "#contract/wait-report.ts";
import { isAlive } from "../state.ts";
import { type ClusterWaits, CURRENT_MS } from "./cluster-waits.ts";
import type { Policy } from "./policy.ts";
import { currentEvidence } from "./probation.ts";

/** The present condition of each running demoted broker. */
export function demotionProgressOf({ probations }: Policy, seen: ClusterWaits): DemotionProgress[] {
  const demoted = [...seen.state.brokers.values()].filter(({ demotion, isFenced }) => demotion && !isFenced);
  return demoted.map(({ id: broker }) => {
    const probation = probations.get(broker);
    const evidence = currentEvidence(seen, broker);
    const isHealthy = evidence === undefined && seen.silenceMs(broker) <= CURRENT_MS;
    const healthyMs = probation && isHealthy ? Math.floor(seen.nowMs - probation.healthySinceMs) : 0;
    const lag = lagOf(seen, broker);
    return { broker, ...(evidence && { evidence }), healthyMs, ...(lag && { lag }) };
  });
}

/** The sum of the leaders' latest reports. Undefined until another broker has reported the lag. */
function lagOf(seen: ClusterWaits, broker: BrokerId): ReplicaLag | undefined {
  const leaders = [...seen.state.brokers.keys()].filter((id) => id !== broker && isAlive(seen.state, id));
  const reported = leaders.flatMap((id) => seen.reportsOf(id).at(-1)?.demotedLags ?? []);
  const lags = reported.filter((lag) => lag.broker === broker);
  const sumOf = (field: keyof ReplicaLag): number => lags.reduce((sum, lag) => sum + lag[field], 0);
  return lags.length === 0 ? undefined : { partitions: sumOf("partitions"), records: sumOf("records") };
}
