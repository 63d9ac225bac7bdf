type Quantity = string | number;

const factors: Readonly<Record<string, number>> = {
  "": 1,
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/** What a valid quantity counts, in its unit: bytes or CPUs. */
export function quantityValue(quantity: Quantity): number {
  const [, digits = "0", unit = ""] = /^([+-]?[0-9.]+)(.*)$/.exec(String(quantity)) ?? [];
  return /^[eE]./.test(unit) ? Number(digits + unit) : Number(digits) * (factors[unit] ?? 1);
}

/** Whole bytes of a valid quantity; a begun one counts, as Kubernetes has it. */
export const quantityBytes = (quantity: Quantity): number => Math.ceil(quantityValue(quantity));

/** The exact quantity of these bytes, in Gi or Mi if possible. */
export function quantityText(bytes: number): string {
  const unit = ["Gi", "Mi"].find((name) => bytes % factors[name]! === 0) ?? "";
  return `${bytes / (factors[unit] ?? 1)}${unit}`;
}

const QUANTITY = /^[0-9.]+([eE][+-]?[0-9]+|[numkMGTPE]|[KMGTPE]i)?$/;

/** A Kubernetes quantity as a number of its base unit; null when it is none. Also with an exponent: 1e9. */
export function quantityOf(quantity: Quantity): number | null {
  const value = QUANTITY.test(String(quantity)) ? quantityValue(quantity) : Number.NaN;
  return Number.isNaN(value) ? null : value;
}

/** True when both name the same amount, however they are written. What is no quantity is the same as nothing. */
export function isSameQuantity(a: Quantity, b: Quantity): boolean {
  const amount = quantityOf(a);
  return amount !== null && amount === quantityOf(b);
}
