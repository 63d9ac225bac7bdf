import type { CopyProgress } from "#contract/copy-progress.ts";
import type { Replica } from "./replica.ts";
import type { CopyThrottle } from "./transport/copy-throttle.ts";

/** The periodic report on the replicas that are catching up with this broker's leaders. Null: there are none. */
export function copyProgressOf(replicas: Iterable<Replica>, throttle: CopyThrottle): CopyProgress | null {
  const partitions: CopyProgress["partitions"][number][] = [];
  for (const { leadership, topicId, partition } of replicas) {
    const missing = leadership?.missingBytes() ?? [];
    if (leadership === null || missing.length === 0) continue;
    partitions.push({ topicId, partition, leaderEpoch: leadership.epoch, missing });
  }
  const delays = throttle.takeDelays();
  if (delays.length > 0) return { type: "copyProgress", partitions, delays };
  return partitions.length > 0 ? { type: "copyProgress", partitions } : null;
}
