import { celType, isCelError, parse, plan } from "@bufbuild/cel";
import { TidemarkError } from "#base/errors.ts";
import { isObject } from "#base/shape.ts";
import { type Call, selectDivision } from "./cel-division.ts";
import { celEnvironment } from "./cel-environment.ts";
import { CONDITION_ADVICE, explainedError } from "./cel-errors.ts";
import { VARIABLES } from "./cel-variables.ts";
import type { Filter } from "./filter.ts";

const TYPE_NAMES = ["int", "uint", "double", "bool", "string", "bytes", "list", "map", "null_type", "type", "google"];
const ERROR_LENGTH_MAX = 300;

interface Names {
  readonly identifiers: Set<string>;
  readonly bound: Set<string>;
  readonly calls: Call[];
}

function collectNames(node: unknown, names: Names): Names {
  if (!isObject(node) && !Array.isArray(node)) return names;
  const fields = node as Record<string, unknown>;
  if (fields["case"] === "identExpr") names.identifiers.add((fields["value"] as { name: string }).name);
  if (fields["case"] === "callExpr") names.calls.push(fields["value"] as Call);
  if (fields["case"] === "comprehensionExpr") {
    const { iterVar, accuVar } = fields["value"] as { iterVar: string; accuVar: string };
    names.bound.add(iterVar).add(accuVar);
  }
  if (fields["case"] !== "constExpr") for (const child of Object.values(fields)) collectNames(child, names);
  return names;
}

const invalid = (why: string): TidemarkError =>
  new TidemarkError("BAD_INPUT", `the filter is not valid CEL: ${why.slice(0, ERROR_LENGTH_MAX)}`);

function parsed(source: string): ReturnType<typeof parse> {
  try {
    return parse(source);
  } catch (error) {
    const { message } = error as Error;
    const why = message.replace(/^<input>:1:(\d+)/, "column $1").replace(/^<input>:(\d+):/, "line $1, column ");
    throw invalid(why.replaceAll("\n", " "));
  }
}

/** @throws TidemarkError BAD_INPUT for a syntax error, and for an unknown variable or function. */
export function celFilter(source: string): Filter {
  const allowance = { createdBytes: 0 };
  const [env, expression] = [celEnvironment(allowance), parsed(source)];
  const names = collectNames(expression.expr, { identifiers: new Set(), bound: new Set(), calls: [] });
  for (const name of names.identifiers) {
    if (Object.hasOwn(VARIABLES, name) || names.bound.has(name) || TYPE_NAMES.includes(name)) continue;
    throw invalid(`${name} is not a variable; use value.${name}, or one of ${Object.keys(VARIABLES).join(", ")}`);
  }
  for (const { function: name } of names.calls) {
    // The names of operators start with punctuation.
    if (/^[a-z]/i.test(name) && env.funcs.find(name) === undefined) throw invalid(`${name} is not a function`);
  }
  for (const call of names.calls) selectDivision(call, names.bound);
  const evaluate = plan(env, expression) as (bindings: Record<string, unknown>) => ReturnType<ReturnType<typeof plan>>;
  const used = Object.entries(VARIABLES).filter(([name]) => names.identifiers.has(name));
  const bindings: Record<string, unknown> = {};
  return {
    mayMatch: () => true,
    indexIn: () => -1,
    test(record, decoded) {
      for (const [name, valueOf] of used) bindings[name] = valueOf(record, decoded);
      allowance.createdBytes = 0;
      const result = evaluate(bindings);
      for (const [name] of used) bindings[name] = null;
      if (typeof result === "boolean") return result;
      if (isCelError(result)) return explainedError(result.message.slice(0, ERROR_LENGTH_MAX));
      return `the result must be true or false, but has the type ${celType(result).name}; ${CONDITION_ADVICE}`;
    },
  };
}
