import type { Offset } from "#base/ids.ts";
import type { StateBatch } from "../delivery/share-state-store.ts";

const ACKNOWLEDGED = 2;
const ARCHIVED = 4;

/**
 * What is known of a partition's records after changes, by rising offsets and without overlaps. Of two states of one
 * record the one counts that comes later in its life: it was handed out more often, or as often and has ended. So
 * changes may come twice, and in any order.
 * @param startOffset  batches below it are left out.
 */
export function combined(
  current: readonly StateBatch[],
  changes: readonly StateBatch[],
  startOffset: Offset,
): readonly StateBatch[] {
  const result = new Batches(startOffset);
  for (const batch of merged(current, inOrder(changes))) result.add(batch);
  return result.all;
}

/**
 * Says that nothing is known of its records any more. After an unclean election others stand at the offsets of those
 * that were lost.
 */
export const isBlank = ({ deliveryState, deliveryCount }: StateBatch): boolean =>
  deliveryState === 0 && deliveryCount === 0;

/** What is known apart from the records of `blanks`. */
export function without(
  batches: readonly StateBatch[],
  blanks: readonly StateBatch[],
  startOffset: Offset,
): readonly StateBatch[] {
  const last = Number.POSITIVE_INFINITY;
  const marked = blanks.map((blank) => ({ ...blank, deliveryCount: last }));
  return combined(batches, marked, startOffset).filter(({ deliveryCount }) => deliveryCount !== last);
}

/** How many records have ended. */
export const endedCount = (batches: readonly StateBatch[]): number =>
  batches.reduce(
    (sum, { firstOffset, lastOffset, deliveryState }) =>
      deliveryState === ACKNOWLEDGED || deliveryState === ARCHIVED ? sum + lastOffset - firstOffset + 1 : sum,
    0,
  );

/** Batches that came in any order, made to follow each other. */
function inOrder(batches: readonly StateBatch[]): readonly StateBatch[] {
  if (batches.length < 2) return batches;
  const half = batches.length >> 1;
  return [...merged(inOrder(batches.slice(0, half)), inOrder(batches.slice(half)))];
}

/** Two lists, each of them in order and without overlaps, as one. */
function* merged(one: readonly StateBatch[], other: readonly StateBatch[]): Generator<StateBatch> {
  let [at, atOther] = [0, 0];
  let [a, b] = [one[0], other[0]];
  while (a !== undefined && b !== undefined) {
    if (a.firstOffset !== b.firstOffset) {
      // The part that only one of them has.
      const [first, second] = a.firstOffset < b.firstOffset ? [a, b] : [b, a];
      const lastOffset = Math.min(first.lastOffset, second.firstOffset - 1) as Offset;
      yield { ...first, lastOffset };
      if (first === a) a = restOf(a, lastOffset) ?? one[++at];
      else b = restOf(b, lastOffset) ?? other[++atOther];
      continue;
    }
    const lastOffset = Math.min(a.lastOffset, b.lastOffset) as Offset;
    yield { ...(isLater(b, a) ? b : a), lastOffset };
    a = restOf(a, lastOffset) ?? one[++at];
    b = restOf(b, lastOffset) ?? other[++atOther];
  }
  for (; a !== undefined; a = one[++at]) yield a;
  for (; b !== undefined; b = other[++atOther]) yield b;
}

/** What a batch has behind `lastOffset`. */
const restOf = (batch: StateBatch, lastOffset: Offset): StateBatch | undefined =>
  batch.lastOffset > lastOffset ? { ...batch, firstOffset: (lastOffset + 1) as Offset } : undefined;

const isLater = (a: StateBatch, b: StateBatch): boolean =>
  a.deliveryCount === b.deliveryCount ? a.deliveryState > b.deliveryState : a.deliveryCount > b.deliveryCount;

/** Joins neighbours in the same state. */
class Batches {
  readonly all: StateBatch[] = [];
  readonly #startOffset: Offset;

  constructor(startOffset: Offset) {
    this.#startOffset = startOffset;
  }

  add(batch: StateBatch): void {
    if (batch.lastOffset < this.#startOffset) return;
    const firstOffset = Math.max(batch.firstOffset, this.#startOffset) as Offset;
    const last = this.all.at(-1);
    const isSame =
      last !== undefined &&
      last.lastOffset + 1 === firstOffset &&
      last.deliveryState === batch.deliveryState &&
      last.deliveryCount === batch.deliveryCount;
    if (isSame) this.all[this.all.length - 1] = { ...last, lastOffset: batch.lastOffset };
    else this.all.push({ ...batch, firstOffset });
  }
}
