/* Arithmetic on figures, of which null means "not known". */
import { type PartialSum, partialSum } from "#base/partial-sum.ts";

type Figure = number | null;

/** Null if any figure is not known. */
export function sumOfAll(figures: Iterable<Figure>): Figure {
  let sum = 0;
  for (const figure of figures) {
    if (figure === null) return null;
    sum += figure;
  }
  return sum;
}

const combined =
  (combine: (a: number, b: number) => number) =>
  (parts: readonly PartialSum[]): PartialSum =>
    partialSum(
      parts.reduce((result, { value }) => combine(result, value ?? 0), 0),
      parts.some(({ isPartial }) => isPartial),
    );

export const totalOf = combined((a, b) => a + b);
export const greatestOf = combined((a, b) => Math.max(a, b));

/** A figure of the cluster's state as a part of a total. */
export const partOf = (value: Figure, isPartial = false): PartialSum => ({
  value,
  isPartial: isPartial || value === null,
});

/** Four significant digits. More would only lengthen every update. */
export const rounded = (figure: Figure): Figure => (figure === null ? null : Number(figure.toPrecision(4)));
