import type { PartitionFacts } from "./facts.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/** What a record stands for: its key; nothing, since it is a marker or was aborted; or nobody knows yet. */
export type Standing = "counts" | "nothing" | "open";

/** Notes how the transactions have ended whose markers a replica has from `fromOffset` on. */
export function noteOutcomes(partition: PartitionFacts, mirror: ReplicaMirror, fromOffset: number): void {
  for (let at = mirror.batchIndexOf(fromOffset); at < mirror.batches.length; at++) {
    const marker = mirror.batches[at] as MirroredBatch;
    const { isCommit, producerId } = marker;
    if (isCommit === null || isReplaced(partition, marker)) continue;
    for (let before = at - 1; before >= 0; before--) {
      const batch = mirror.batches[before] as MirroredBatch;
      if (batch.producerId !== producerId) continue;
      if (batch.isControl) break;
      if (batch.isTransactional) partition.outcomes.set(placeOf(batch), isCommit);
    }
  }
}

/** After a listed loss, a replica may still have a marker in whose place a later leader has committed a record. */
function isReplaced(partition: PartitionFacts, { baseOffset, leaderEpoch }: MirroredBatch): boolean {
  const id = partition.committed[baseOffset];
  if (!partition.hasLost || id === undefined) return false;
  const holder = [...partition.mirrors.values()].find((mirror) => mirror.idAt(baseOffset) === id);
  return (holder?.batches[holder.batchIndexOf(baseOffset)]?.leaderEpoch ?? -1) > leaderEpoch;
}

/** Of the record that was written at `offset` in an epoch, in a compacted partition. */
export function standingOf(partition: PartitionFacts, leaderEpoch: number, offset: number): Standing {
  const batch = partition.written.holding(leaderEpoch, offset);
  if (batch === undefined || !batch.isTransactional) return "counts";
  if (batch.isControl) return "nothing";
  const isCommitted = partition.outcomes.get(placeOf(batch));
  if (isCommitted === undefined) return "open";
  return isCommitted ? "counts" : "nothing";
}

const placeOf = ({ leaderEpoch, baseOffset }: MirroredBatch): string => `${leaderEpoch}/${baseOffset}`;
