import type { RemoteState } from "../../../broker/storage/remote/remote-state.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/*
 * A replica of a tiered partition drops local records only if a confirmed manifest covers them. Its log start moves
 * only by total retention, DeleteRecords or disabling, even after a loss: dropped records are not deleted records.
 */

/** The replica's files start later than before. */
export function checkDropped(facts: Facts, partition: PartitionFacts, { broker, start }: ReplicaMirror): void {
  const { remote, name } = partition;
  if (remote === null || partition.isDeleted || start <= partition.goneTo) return;
  facts.counters.droppedSegments++;
  if (start <= remote.confirmedEnd) {
    remote.reliedEnd = Math.max(remote.reliedEnd, start);
    return;
  }
  // A fault has destroyed the first segments, and the broker has yet to repair them.
  if (partition.isMissing(broker, start - 1)) return;
  const what = `has dropped the records below ${start}, but confirmed manifests end at ${remote.confirmedEnd}`;
  facts.fail(19, `${name}: broker ${broker} ${what}`);
}

/** A replica has stored a state, so it may drop the records below the state's end at any time. */
export function checkRemoteState(
  facts: Facts,
  { remote, name, isDeleted }: PartitionFacts,
  { broker, state, isConfirmable }: { broker: number; state: RemoteState; isConfirmable: boolean },
): void {
  if (remote === null || isDeleted) return;
  remote.reliedEnd = Math.max(remote.reliedEnd, state.endOffset);
  if (isConfirmable) return;
  const { leaderEpoch, sequence } = state.manifest;
  facts.fail(19, `${name}: broker ${broker} relies on the manifest ${leaderEpoch}-${sequence}, which is not confirmed`);
}

/** `who` has stored or reported a log start. */
export function checkLogStart(facts: Facts, partition: PartitionFacts, at: { who: string; logStart: number }): void {
  if (partition.remote === null || partition.isDeleted || at.logStart <= partition.goneTo) return;
  const what = `has the log start ${at.logStart}, but only the records below ${partition.goneTo} may be deleted`;
  facts.fail(19, `${partition.name}: ${at.who} ${what}`);
}
