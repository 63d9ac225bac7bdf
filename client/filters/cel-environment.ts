import {
  type CelEnv,
  type CelFunc,
  CelScalar,
  type CelValue,
  celEnv,
  celFunc,
  celMethod,
  isCelError,
  isCelList,
} from "@bufbuild/cel";
import { strings } from "@bufbuild/cel/ext";
import { RE2JS } from "re2js";
import { jsonDivisions } from "./cel-division.ts";

const PATTERNS_MAX = 64;
const PATTERN_LENGTH_MAX = 2000;
/**
 * A heap limit ends a worker only if its memory grows in small steps, and does not cover bytes at all. One large
 * allocation would end the whole process, so a filter may create only this much for one record.
 */
const CREATED_MIB_MAX = 16;
const LIST_LENGTH_MAX = 100_000;
/** The results of the other string functions can be many times larger than their arguments. */
const STRING_FUNCTIONS = ["charAt", "indexOf", "lastIndexOf", "lowerAscii", "upperAscii", "substring", "trim", "split"];

const ARITHMETIC: Readonly<Record<string, (a: number, b: number) => number>> = {
  "_+_": (a, b) => a + b,
  "_-_": (a, b) => a - b,
  "_*_": (a, b) => a * b,
  "_/_": (a, b) => a / b,
};

/** What the filter has created for the current record. */
export interface Allowance {
  createdBytes: number;
}

function metered(original: CelFunc, allowance: Allowance): CelFunc {
  const { name, target, result } = original;
  function call(this: unknown, ...values: unknown[]): never {
    if (allowance.createdBytes > CREATED_MIB_MAX * 1024 * 1024) {
      throw new Error(`the filter creates more than ${CREATED_MIB_MAX} MiB of strings or bytes for one record`);
    }
    const tooLong = (): Error => new Error(`the filter creates a list of more than ${LIST_LENGTH_MAX} elements`);
    if (name === "split" && String(this).length > LIST_LENGTH_MAX) throw tooLong();
    const value = original.call(0, this as CelValue | undefined, values as CelValue[]);
    if (isCelError(value)) throw value;
    if (isCelList(value) && value.size > LIST_LENGTH_MAX) throw tooLong();
    if (typeof value === "string" || ArrayBuffer.isView(value)) allowance.createdBytes += (value as string).length;
    return value as never;
  }
  if (target === undefined) return celFunc(name, original.arguments, result, call);
  return celMethod(name, target, original.arguments, result, call);
}

/** CEL's standard functions and some of its string extensions, with limits on the memory that they take. */
export function celEnvironment(allowance: Allowance): CelEnv {
  const { INT, UINT, DOUBLE } = CelScalar;
  // JSON has one type of number: the same field is 10 in one record and 10.5 in the next.
  const mixed = Object.entries(ARITHMETIC).flatMap(([name, apply]) => [
    celFunc(name, [INT, DOUBLE], DOUBLE, (a, b) => apply(Number(a), b)),
    celFunc(name, [DOUBLE, INT], DOUBLE, (a, b) => apply(a, Number(b))),
  ]);
  // A JSON integer above the range of int is a uint.
  const remainder = celFunc("_%_", [UINT, INT], INT, (a, b) => a.value % b);
  const creating = [...celEnv().funcs].filter(({ result }) => ["string", "bytes", "list"].includes(result.name));
  const extensions = [...strings].filter(({ name }) => STRING_FUNCTIONS.includes(name));
  // By default the library compiles a pattern again for each record.
  const patterns = new Map<string, RE2JS>();
  const compile = (pattern: string): RE2JS => {
    if (pattern.length > PATTERN_LENGTH_MAX)
      throw new Error(`a pattern has more than ${PATTERN_LENGTH_MAX} characters`);
    if (patterns.size === PATTERNS_MAX) patterns.clear();
    return patterns.getOrInsertComputed(pattern, () => RE2JS.compile(pattern));
  };
  const limited = [...creating, ...extensions].map((one) => metered(one, allowance));
  const funcs = [...mixed, ...jsonDivisions(), remainder, ...limited];
  return celEnv({ funcs, re2: { compile } });
}
