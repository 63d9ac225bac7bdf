import { damageOf } from "#contract/partition-damage.ts";
import type { Facts } from "./facts.ts";
import type { RowChange } from "./invariant.ts";

/**
 * A failed fsync suspends the checks of a replica until the controller records or clears a failure. An fsync that fails
 * while a log is being opened is never reported, so the checks also resume once the replica is in sync again.
 */
export function endFailedFsyncs(facts: Facts, { partition, before, after }: Omit<RowChange, "controllerEpoch">): void {
  if (before === null) return;
  for (const broker of after.replicas) {
    const { failure } = damageOf(after, broker);
    if (failure !== damageOf(before, broker).failure) {
      if (failure !== undefined) facts.counters.failedReplicas++;
      partition.failed.delete(broker);
    }
    const [failed, mirror] = [partition.failed.get(broker), partition.mirrors.get(broker)];
    if (failed === undefined || mirror === undefined || !after.isr.includes(broker)) continue;
    // A proposal of the same leader epoch may rest on an ack from before the failure.
    const hasJoinedLater = before.leader >= 0 && before.leaderEpoch > failed.leaderEpoch;
    // Such an ack cannot cover a tail that the leader does not have.
    const leaderLog = partition.mirrors.get(before.leader);
    const hadDiverged = leaderLog !== undefined && (leaderLog.epochAt(mirror.end) ?? Infinity) > failed.lastEpoch;
    const hasAllAcked = mirror.end >= failed.logEnd || hadDiverged;
    const isWhole = hasAllAcked && mirror.files.every(({ file }) => !file.lacksDropped);
    if (!before.isr.includes(broker) && (hasJoinedLater || isWhole)) partition.failed.delete(broker);
  }
}
