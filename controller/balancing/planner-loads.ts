import type { BrokerId } from "#base/ids.ts";
import type { BrokerLoad } from "#contract/balancing.ts";
import type { Loads } from "#contract/load.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { DISK_HIGH } from "#planner/constraints.ts";
import type { PartitionLoad } from "#planner/model.ts";
import type { ModelOptions } from "../machine/planner-model.ts";
import type { State } from "../machine/state.ts";

/** The reported load in the planner's terms. While a live broker reports none, partitions are planned by counts. */
export function plannerLoads(state: State, loads: Loads): ModelOptions {
  const isComplete = state.brokers.values().every(({ id, isFenced }) => isFenced || loads.broker(id) !== null);
  const known = knownLoads(state, loads);
  return isComplete ? known : { ...known, partitionLoad: undefined };
}

/** For healing, which must not fill a disk even if only some sizes are known. */
export function knownLoads(state: State, loads: Loads): ModelOptions {
  const live = [...state.brokers.values()].filter(({ isFenced }) => !isFenced);
  const reported = live.flatMap(({ id }) => loads.broker(id) ?? []);
  const brokers = new Map(reported.map((load) => [load.broker, { ...load, disk: diskShareOf(load, reported) }]));
  return {
    brokerLoad: (id) => brokers.get(id),
    partitionLoad: (row) => partitionLoad(loads, row),
    isCopyPaused: (id) => loads.copySpace(id)?.isPaused === true,
  };
}

/** The live brokers whose disks balancing should relieve. */
export function fullDisks(state: State, loads: Loads): BrokerId[] {
  const { brokerLoad } = knownLoads(state, loads);
  return [...state.brokers.keys()].filter((id) => {
    const { usedBytes = 0, totalBytes = 0 } = brokerLoad?.(id)?.disk ?? {};
    return usedBytes > DISK_HIGH * totalBytes;
  });
}

/** The planner assumes one disk per broker, so brokers that share a file system each get an equal part of it. */
function diskShareOf({ disk }: BrokerLoad, all: readonly BrokerLoad[]): BrokerLoad["disk"] {
  if (disk?.id === undefined) return disk;
  const count = all.filter((other) => other.disk?.id === disk.id).length;
  const { totalBytes, usedBytes } = disk;
  if (count === 1 || count < all.length) return { totalBytes: totalBytes / count, usedBytes: usedBytes / count };
  // No move can relieve the only disk, as with `tidemark up`. Copies only have to fit into its free space.
  return { totalBytes: Math.max(1, (totalBytes - usedBytes) / count), usedBytes: 0 };
}

function partitionLoad(loads: Loads, row: PartitionRow): PartitionLoad | undefined {
  const load = loads.partition(row);
  if (load === null) return undefined;
  const { sizeBytes, copyBytes, bytesInPerSecond, bytesOutPerSecond } = load;
  // The leader receives each byte once, and sends it to each follower.
  const leaderBytesPerSecond = bytesInPerSecond * (row.replicas.length - row.removing.length) + bytesOutPerSecond;
  return { sizeBytes, copyBytes, leaderBytesPerSecond, followerBytesPerSecond: bytesInPerSecond };
}
