/* JSON has one type of number, so 499 / 100 is 4.99. CEL's own integers, such as `offset`, keep CEL's division. */
import { type CelFunc, CelScalar, type CelUint, celFunc, celUint, isCelUint, type parse } from "@bufbuild/cel";

type Expression = NonNullable<ReturnType<typeof parse>["expr"]>;
export type Call = Extract<Expression["exprKind"], { case: "callExpr" }>["value"];

/** No filter can spell this name. Error messages omit the `@`. */
const JSON_DIVISION = "@/";
const INTEGER_VARIABLES = ["partition", "offset"];
/** The result of every other function has a fixed type, as that of `size()` and `int()`. */
const TYPE_PRESERVING = ["_+_", "_-_", "_*_", "_/_", "_%_", "-_", "_?_:_", "dyn", JSON_DIVISION];
/** From here on, a double has no fraction. */
const FRACTION_LIMIT = 2n ** 52n;

function mayBeJsonNumber({ exprKind }: Expression, bound: ReadonlySet<string>): boolean {
  if (exprKind.case === "constExpr") return false;
  if (exprKind.case === "identExpr")
    return !INTEGER_VARIABLES.includes(exprKind.value.name) || bound.has(exprKind.value.name);
  if (exprKind.case !== "callExpr" || exprKind.value.function === "_[_]") return true;
  const { function: name, args } = exprKind.value;
  const operands = args.slice(name === "_?_:_" ? 1 : 0);
  return TYPE_PRESERVING.includes(name) && operands.some((operand) => mayBeJsonNumber(operand, bound));
}

/** Changes the call if it divides a JSON number, or divides by one. `bound` has the variables of macros. */
export function selectDivision(call: Call, bound: ReadonlySet<string>): void {
  if (call.function === "_/_" && call.args.some((operand) => mayBeJsonNumber(operand, bound)))
    call.function = JSON_DIVISION;
}

const isSafe = (integer: bigint): boolean => Number.isSafeInteger(Number(integer));

/** The integer part is exact for all operands, and so is `int(a / b)`. */
function integerQuotient({ dividend, divisor }: { dividend: bigint; divisor: bigint }): number | bigint | CelUint {
  if (divisor === 0n) throw new Error("int divide by zero");
  const [whole, remainder] = [dividend / divisor, dividend % divisor];
  if (whole >= FRACTION_LIMIT || whole <= -FRACTION_LIMIT) {
    if (BigInt.asIntN(64, whole) === whole) return whole;
    return whole > 0n ? celUint(whole) : Number(whole);
  }
  if (remainder === 0n) return Number(whole);
  if (isSafe(dividend) && isSafe(divisor)) return Number(dividend) / Number(divisor);
  // The sum must not round to an integer, or it would compare equal to that integer.
  const margin = Math.min(0.5, Math.abs(Number(whole)) * Number.EPSILON);
  const fraction = Number(remainder) / Number(divisor);
  const size = Math.min(Math.max(Math.abs(fraction), margin), 1 - Math.max(margin, Number.EPSILON));
  return Number(whole) + Math.sign(fraction) * size;
}

export function jsonDivisions(): CelFunc[] {
  const { INT, UINT, DOUBLE, DYN } = CelScalar;
  const types = [INT, UINT, DOUBLE];
  const divide = (...operands: (number | bigint | CelUint)[]): number | bigint | CelUint => {
    const [dividend, divisor] = operands.map((operand) => (isCelUint(operand) ? operand.value : operand));
    if (typeof dividend === "bigint" && typeof divisor === "bigint") return integerQuotient({ dividend, divisor });
    return Number(dividend) / Number(divisor);
  };
  return types.flatMap((left) => types.map((right) => celFunc(JSON_DIVISION, [left, right], DYN, divide)));
}
