import { expect, test } from "@jest/globals";
import { matchesLabels, type NamespaceSelector } from "./namespace-selector.ts";

const LABELS = [{ tier: "gold" }, { tier: "" }, undefined];

test.each<[NamespaceSelector, boolean[]]>([
  [{ matchLabels: { tier: "gold" } }, [true, false, false]],
  [{ matchLabels: { tier: "" } }, [false, true, false]],
  [{ matchExpressions: [{ key: "tier", operator: "In", values: ["gold", "tin"] }] }, [true, false, false]],
  [{ matchExpressions: [{ key: "tier", operator: "NotIn", values: ["gold"] }] }, [false, true, true]],
  [{ matchExpressions: [{ key: "tier", operator: "Exists" }] }, [true, true, false]],
  [{ matchExpressions: [{ key: "tier", operator: "DoesNotExist" }] }, [false, false, true]],
  [{ matchExpressions: [{ key: "constructor", operator: "Exists" }] }, [false, false, false]],
  [{ matchLabels: { tier: "gold" }, matchExpressions: [{ key: "team", operator: "Exists" }] }, [false, false, false]],
])("%j matches labels as Kubernetes does", (selector, expected) => {
  expect(LABELS.map((labels) => matchesLabels(selector, labels))).toEqual(expected);
});
