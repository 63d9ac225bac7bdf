/** A total of figures, some of which may not be known. */
export interface PartialSum {
  /** Null in place of a partial 0, which would read as "none". */
  readonly value: number | null;
  /** Some figures are not known, so the true total is at least `value`. */
  readonly isPartial: boolean;
}

export const partialSum = (known: number, isPartial: boolean): PartialSum => ({
  value: isPartial && known === 0 ? null : known,
  isPartial,
});

/** Adds figures that are not negative. Null stands for a figure that is not known. */
export function sumOf(figures: Iterable<number | null>): PartialSum {
  let [known, isPartial] = [0, false];
  for (const figure of figures) {
    if (figure === null) isPartial = true;
    else known += figure;
  }
  return partialSum(known, isPartial);
}
