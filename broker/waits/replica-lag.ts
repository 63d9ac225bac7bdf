import type { BrokerId } from "#base/ids.ts";
import type { ReplicaLag } from "#contract/wait-report.ts";
import type { Replica } from "../replication/replica.ts";

/** The committed records that `follower` lacks in the partitions that this broker leads. */
export function replicaLagOf(follower: BrokerId, replicas: Iterable<Replica>): ReplicaLag {
  const lag = { partitions: 0, records: 0 };
  for (const { leadership, highWatermark, log } of replicas) {
    const progress = leadership?.progressOf(follower);
    if (leadership === null || progress === undefined) continue;
    // Without an ack in this leader epoch, only the records of this epoch are known to be missing.
    const followerEnd = Math.max(progress.logEnd ?? leadership.epochStart, log.logStart);
    if (followerEnd >= highWatermark) continue;
    lag.partitions++;
    lag.records += highWatermark - followerEnd;
  }
  return lag;
}
