import { higherOffset, type Offset } from "#base/ids.ts";
import type { BundleRun } from "../format/restore-point.ts";

/** Bounds the memory of a tail, which gets a chunk with every restore point. */
const PIECES_MAX = 16;
/** A history usually ends within the newest chunks, so they are not merged. */
const NEWEST_KEPT = 4;

/** One chunk, or several consecutive ones. A tail is shortened by whole pieces, which releases their bundles. */
export interface TailPiece extends BundleRun {
  /** The batches are valid only in an entry that ends at or above this offset. 0 if none was compacted. */
  readonly cleanedEnd: Offset;
  /** It comes from a restore point, so it is never merged: later bundles may have other chunks of its offsets. */
  readonly isInherited: boolean;
  /** The monotonic time, and the bytes of all of this broker's bundles, when the leader got the first chunk. */
  readonly since: { readonly atMs: number; readonly bundledBytes: number };
}

export type Tail = readonly TailPiece[];

export const bytesOfTail = (tail: Tail): number => tail.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);

const isMergeable = (one: TailPiece, next: TailPiece): boolean => !one.isInherited && !next.isInherited;

const merged = (one: TailPiece, next: TailPiece): TailPiece => ({
  ...one,
  lastSequence: next.lastSequence,
  to: next.to,
  sizeBytes: one.sizeBytes + next.sizeBytes,
  cleanedEnd: higherOffset(one.cleanedEnd, next.cleanedEnd),
});

/** Appends a piece. If there are too many, the smallest two neighbours become one. */
export function withPiece(tail: Tail, piece: TailPiece): Tail {
  const pieces = [...tail, piece];
  if (pieces.length <= PIECES_MAX) return pieces;
  let best = { index: -1, sizeBytes: Number.POSITIVE_INFINITY };
  for (let index = 0; index + 1 < pieces.length - NEWEST_KEPT; index++) {
    const sizeBytes = pieces[index]!.sizeBytes + pieces[index + 1]!.sizeBytes;
    if (sizeBytes < best.sizeBytes && isMergeable(pieces[index]!, pieces[index + 1]!)) best = { index, sizeBytes };
  }
  const { index } = best;
  return index < 0 ? pieces : pieces.toSpliced(index, 2, merged(pieces[index]!, pieces[index + 1]!));
}

/** The part from the batch boundary `from` on. */
export const tailFrom = (tail: Tail, from: Offset): Tail =>
  tail.filter(({ to }) => to > from).map((piece) => (piece.from < from ? { ...piece, from } : piece));

/** The part below the batch boundary `to`. */
export const tailBelow = <Run extends BundleRun>(tail: readonly Run[], to: Offset): Run[] =>
  tail.filter(({ from }) => from < to).map((run) => (run.to > to ? { ...run, to } : run));

/** The tail in the form of a restore point. */
export function runsOf(tail: Tail): BundleRun[] {
  const joined: TailPiece[] = [];
  for (const piece of tail) {
    const last = joined.at(-1);
    if (last !== undefined && isMergeable(last, piece)) joined[joined.length - 1] = merged(last, piece);
    else joined.push(piece);
  }
  return joined.map(({ cleanedEnd: _cleanedEnd, isInherited: _isInherited, since: _since, ...run }) => run);
}
