/* Arithmetic on figures, of which null means "not known". */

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

const ofKnown =
  (combine: (a: number, b: number) => number) =>
  (figures: readonly Figure[]): Figure => {
    const known = figures.filter((figure) => figure !== null);
    return known.length === 0 && figures.length > 0 ? null : known.reduce(combine, 0);
  };

/** Null if there are figures and none is known. */
export const sumOfKnown = ofKnown((a, b) => a + b);
/** Null if there are figures and none is known. */
export const greatestKnown = ofKnown((a, b) => Math.max(a, b));

/** Four significant digits. More would only lengthen every update. */
export const rounded = (figure: Figure): Figure => (figure === null ? null : Number(figure.toPrecision(4)));
