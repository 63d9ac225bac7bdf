import type { Loads } from "#contract/load.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { PartitionLoad } from "#planner/model.ts";
import type { ModelOptions } from "../machine/planner-model.ts";
import type { State } from "../machine/state.ts";

/** The reported load in the planner's terms. While a live broker reports none, partitions are planned by counts. */
export function plannerLoads(state: State, loads: Loads): ModelOptions {
  const isComplete = state.brokers.values().every(({ id, isFenced }) => isFenced || loads.broker(id) !== null);
  return {
    brokerLoad: (id) => loads.broker(id) ?? undefined,
    partitionLoad: isComplete ? (row) => partitionLoad(loads, row) : undefined,
  };
}

function partitionLoad(loads: Loads, row: PartitionRow): PartitionLoad | undefined {
  const load = loads.partition(row);
  if (load === null) return undefined;
  const { sizeBytes, copyBytes, bytesInPerSecond, bytesOutPerSecond } = load;
  // The leader receives each byte once, and sends it to each follower.
  const leaderBytesPerSecond = bytesInPerSecond * (row.replicas.length - row.removing.length) + bytesOutPerSecond;
  return { sizeBytes, copyBytes, leaderBytesPerSecond, followerBytesPerSecond: bytesInPerSecond };
}
