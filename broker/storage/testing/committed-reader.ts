import { readEndMarker } from "#protocol/records/end-marker.ts";
import {
  baseOffsetOf,
  batchPositions,
  isControl,
  isTransactional,
  lastOffsetOf,
  producerIdOf,
} from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";

/** A transaction that a broker names beside records. */
interface Aborted {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** An offset with the value that stands there: "7:a". */
type Shown = string;

/** What a consumer with read committed shows of one answer, as Kafka's goes by the aborted transactions in it. */
export function shownOf(views: readonly Uint8Array[], aborted: readonly Aborted[]): Shown[] {
  const next = [...aborted].sort((one, other) => one.firstOffset - other.firstOffset);
  const dropped = new Set<number>();
  const shown: Shown[] = [];
  for (const view of views) {
    for (const at of batchPositions(view)) {
      while (next[0] !== undefined && next[0].firstOffset <= lastOffsetOf(view, at))
        dropped.add(next.shift()!.producerId);
      const producerId = producerIdOf(view, at);
      if (readEndMarker(view, at)?.isCommit === false) dropped.delete(producerId);
      if (isControl(view, at) || (isTransactional(view, at) && dropped.has(producerId))) continue;
      shown.push(...valuesAt(view, at));
    }
  }
  return shown;
}

/** What of a whole log is committed, by its markers alone. */
export function committedOf(views: readonly Uint8Array[]): Shown[] {
  const open = new Map<number, { at: number; values: Shown[] }[]>();
  const committed: { at: number; values: Shown[] }[] = [];
  for (const view of views) {
    for (const at of batchPositions(view)) {
      const producerId = producerIdOf(view, at);
      const marker = readEndMarker(view, at);
      if (marker !== null) {
        if (marker.isCommit) committed.push(...(open.get(producerId) ?? []));
        open.delete(producerId);
      } else if (!isControl(view, at)) {
        const batch = { at: baseOffsetOf(view, at), values: valuesAt(view, at) };
        if (isTransactional(view, at)) open.set(producerId, [...(open.get(producerId) ?? []), batch]);
        else committed.push(batch);
      }
    }
  }
  return committed.sort((one, other) => one.at - other.at).flatMap(({ values }) => values);
}

const valuesAt = (view: Uint8Array, at: number): Shown[] =>
  [...recordsOf(view, at)].map(({ offset, value }) => `${offset}:${Buffer.from(value ?? []).toString()}`);
