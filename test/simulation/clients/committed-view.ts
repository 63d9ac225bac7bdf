import {
  batchPositions,
  isControl,
  isTransactional,
  lastOffsetOf,
  producerIdOf,
} from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";

/** From that offset on, until the next marker, records of that producer are to be dropped. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** Whether the marker at `at` says that its transaction was committed; null when there is no marker. */
export function commitOfMarker(bytes: Uint8Array, at: number): boolean | null {
  if (!isControl(bytes, at)) return null;
  for (const { key } of recordsOf(bytes, at)) return key !== null && key[3] === 1;
  return null;
}

/**
 * Where the batches are whose records a consumer hands on that reads what is committed. It does as Kafka's consumer: a
 * producer's records are dropped from the offset on that the answer names until its next abort marker, and the list
 * counts for this one answer.
 */
export function batchesHandedOn(bytes: Uint8Array, aborted: readonly AbortedTransaction[]): ReadonlySet<number> {
  const waiting = aborted.toSorted((a, b) => a.firstOffset - b.firstOffset);
  const dropped = new Set<number>();
  const handedOn = new Set<number>();
  let next = 0;
  for (const at of batchPositions(bytes)) {
    const producerId = producerIdOf(bytes, at);
    for (; (waiting[next]?.firstOffset ?? Number.POSITIVE_INFINITY) <= lastOffsetOf(bytes, at); next++) {
      dropped.add((waiting[next] as AbortedTransaction).producerId);
    }
    if (commitOfMarker(bytes, at) === false) dropped.delete(producerId);
    const isDropped = isControl(bytes, at) || (isTransactional(bytes, at) && dropped.has(producerId));
    if (!isDropped) handedOn.add(at);
  }
  return handedOn;
}
