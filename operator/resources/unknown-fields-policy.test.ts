import { expect, test } from "@jest/globals";
import type { Schema } from "./schema.ts";
import { unknownFieldsPolicy } from "./unknown-fields-policy.ts";
import { SPEC_SCHEMAS } from "./unknown-fields.ts";

/** About twice today's largest expression. CEL's type checker needs seconds for a few thousand operations. */
const OPERATIONS_MAX = 300;

/** The calls, operators and index operations in each variable of the policy. Literals have none. */
function operationCounts(schemas: ReadonlyMap<string, Schema>): number[] {
  const { variables } = unknownFieldsPolicy(schemas)[0]!["spec"] as { variables: { expression: string }[] };
  return variables.map(
    ({ expression }) => expression.replaceAll(/'[^']*'/g, "''").match(/\w\(|[\w)\]}]\[|[+?!]|[=&|]{2}| in /g)!.length,
  );
}

test("the admission policy checks the fields of oauth, but not the members of a published JWKS", () => {
  const text = JSON.stringify(unknownFieldsPolicy());
  expect(text).toContain("'spec.listeners[].authentication.oauth'");
  expect(text).not.toContain("oauth.jwks");
});

test("no expression of the admission policy is expensive to type-check", () => {
  expect(Math.max(...operationCounts(SPEC_SCHEMAS))).toBeLessThanOrEqual(OPERATIONS_MAX);
});

test("more fields and objects add only literals to the admission policy", () => {
  const cluster = SPEC_SCHEMAS.get("Cluster")!;
  const copies = Object.entries(cluster.properties!).map(([key, part]) => [`${key}Copy`, part] as const);
  const doubled = { ...cluster, properties: { ...cluster.properties, ...Object.fromEntries(copies) } };
  expect(operationCounts(new Map([...SPEC_SCHEMAS, ["Cluster", doubled]]))).toEqual(operationCounts(SPEC_SCHEMAS));
});
