/* Arithmetic on the digits of JSON numbers. Doubles would round large integers and most decimal fractions. */
import type { JsonNumber } from "#schemas/json-text.ts";

/** The number `digits` × 10^`power`. Unless it is 0, `digits` does not end in a zero. */
function partsOf({ normalized }: JsonNumber): { digits: bigint; power: bigint } {
  const [digits, power = "0"] = normalized.split("e");
  return { digits: BigInt(digits!), power: BigInt(power) };
}

/** Beyond the bits of `other`, a greater power changes neither a comparison with it nor a divisibility by it. */
function shifted(digits: bigint, { power, other }: { power: bigint; other: bigint }): bigint {
  const powerMax = BigInt(other.toString(2).length);
  return power <= 0n ? digits : digits * 10n ** (power < powerMax ? power : powerMax);
}

export const isInteger = (number: JsonNumber): boolean => number.isIntegerLiteral || partsOf(number).power >= 0n;

/** Negative if `number` is less than `bound`, and 0 if they are equal. */
export function compareNumbers(number: JsonNumber, { bound }: { bound: JsonNumber }): number {
  if (number.value !== bound.value) return number.value - bound.value;
  const [left, right] = [partsOf(number), partsOf(bound)];
  const leftDigits = shifted(left.digits, { power: left.power - right.power, other: right.digits });
  const rightDigits = shifted(right.digits, { power: right.power - left.power, other: left.digits });
  return Number(leftDigits - rightDigits);
}

export function isMultiple(number: JsonNumber, { of }: { of: JsonNumber }): boolean {
  const [dividend, divisor] = [partsOf(number), partsOf(of)];
  const power = dividend.power - divisor.power;
  if (power < 0n) return dividend.digits === 0n;
  return shifted(dividend.digits, { power, other: divisor.digits }) % divisor.digits === 0n;
}
