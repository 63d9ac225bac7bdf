import { type CreateCase, cluster, type Value } from "../../harness/kubernetes/case.ts";

const create = (spec: Value, refused?: string): CreateCase => ({
  says: `a Cluster with ${JSON.stringify(spec)}`,
  kind: "Cluster",
  spec: cluster(spec),
  ...(refused === undefined ? {} : { refused }),
});
const delay = (value: number | string): Value => ({ config: { "replica.reassign.after.ms": value } });

export const balancingCases: readonly CreateCase[] = [
  create({ balancing: {} }),
  create({ balancing: { enabled: true, excludedTopics: ["a", "b.*", "*"], minGainPercent: 1, cooldown: "30s" } }),
  ...["*a", "a**", "a b"].map((name) => create({ balancing: { excludedTopics: [name] } }, "must be a topic name")),
  ...[0, 101].map((minGainPercent) => create({ balancing: { minGainPercent } }, "minGainPercent")),
  ...["0s", "10", "1.5h"].map((cooldown) => create({ balancing: { cooldown } }, "seconds, minutes, hours or days")),
  ...[-1, "-1", 60_000].map((value) => create(delay(value))),
  ...[-2, "-600000"].map((value) => create(delay(value), "or -1 to turn healing off")),
  create(delay("10m"), "replica.reassign.after.ms"),
];
