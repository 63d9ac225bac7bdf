import { expect, test } from "@jest/globals";
import { isVolumeLost } from "./node-matching.ts";

test.each([
  ["example.com/disk", false, false],
  ["example.com/node", false, false],
  ["example.com/disk", true, true],
  ["kubernetes.io/hostname", false, true],
])("no Node has a volume's label %s, and its Node is known as deleted (%s): lost is %s", (key, isNodeDeleted, lost) => {
  const nodeSelectorTerms = [{ matchExpressions: [{ key, operator: "In", values: ["a"] }] }];
  const spec = { local: {}, nodeAffinity: { required: { nodeSelectorTerms } } };
  const volume = { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "pv" }, spec } as const;
  const node = { apiVersion: "v1", kind: "Node", metadata: { name: "n0" } } as const;
  expect(isVolumeLost(volume, [node], { isNodeDeleted })).toBe(lost);
});
