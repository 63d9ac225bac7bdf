import type { Static } from "typebox";
import { rules } from "./cel.ts";
import { breaches } from "./check.ts";
import { labelSelector } from "./label-fields.ts";
import type { Schema } from "./schema.ts";

const shape = labelSelector(
  "Selects additional namespaces by their labels, for from: Names. The users of a namespace that stops matching are " +
    "deleted. Requires rbac.namespaces: true in the chart.",
);
export type NamespaceSelector = Static<typeof shape>;

export const namespaceSelectorSchema = {
  ...shape,
  ...rules(
    {
      rule:
        "(has(self.matchLabels) && size(self.matchLabels) > 0) || " +
        "(has(self.matchExpressions) && size(self.matchExpressions) > 0)",
      message: "must have matchLabels or matchExpressions; to allow every namespace, use from: All",
      holds: ({ matchLabels = {}, matchExpressions = [] }: NamespaceSelector) =>
        Object.keys(matchLabels).length + matchExpressions.length > 0,
    },
    {
      rule:
        "!has(self.matchExpressions) || self.matchExpressions.all(one, " +
        "(one.operator in ['In', 'NotIn']) == (has(one.values) && size(one.values) > 0))",
      message: "must have values in an expression if and only if its operator is In or NotIn",
      holds: ({ matchExpressions = [] }: NamespaceSelector) =>
        matchExpressions.every(({ operator, values = [] }) => ["In", "NotIn"].includes(operator) === values.length > 0),
    },
  ),
};

/** Null if the selector is valid. The API server stores unknown fields, and an older CRD validates none of them. */
export function selectorProblem(selector: NamespaceSelector): string | null {
  const [first] = breaches(namespaceSelectorSchema as unknown as Schema, selector, "spec.allowedNamespaces.selector");
  return first === undefined ? null : `${first.path} ${first.says}`;
}

export function matchesLabels(
  { matchLabels = {}, matchExpressions = [] }: NamespaceSelector,
  labels: Readonly<Record<string, string>> = {},
): boolean {
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values = [] }) => {
      const isPresent = Object.hasOwn(labels, key);
      if (operator === "Exists" || operator === "DoesNotExist") return isPresent === (operator === "Exists");
      return (isPresent && values.includes(labels[key]!)) === (operator === "In");
    })
  );
}
