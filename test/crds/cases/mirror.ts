import { type CreateCase, cluster, type Value } from "../../harness/kubernetes/case.ts";

const create = (says: string, spec: Value, refused?: string): CreateCase => ({
  says: `a mirror with ${says}`,
  kind: "Cluster",
  spec: cluster({ mirror: { source: { bootstrapServers: ["kafka:9092", "[2001:db8::1]:9092"] }, ...spec } }),
  ...(refused === undefined ? {} : { refused }),
});

export const mirrorCases: readonly CreateCase[] = [
  create("only a source", {}),
  create("an exclusion and no groups", { topics: ["*", "!test-*"], groups: [] }),
  ...["kafka", "SSL://kafka:9093", "a:9092,b:9092"].map((address) =>
    create(`the address ${address}`, { source: { bootstrapServers: [address] } }, "must be one HOST:PORT"),
  ),
  create("a regular expression", { topics: [".*"] }, "not a regular expression"),
  create("an accepted issue without its kind", { accept: ["billing"] }, "must be topic:NAME"),
  create("a list in one pattern", { groups: ["a,b"] }, "must not contain a comma"),
  create(
    "schemas and no registry here",
    { schemaRegistry: { url: "http://schemas" } },
    "must have http.schemaRegistry",
  ),
  ...["cpu", "memory", "ephemeral-storage"].flatMap((name) => [
    create(
      `a request of ${name} above its limit`,
      { resources: { requests: { [name]: "2Gi" }, limits: { [name]: "1Gi" } } },
      `must not request more ${name} than the limit`,
    ),
    create(`a limit of no ${name}`, { resources: { limits: { [name]: 0 } } }, "must be greater than 0"),
  ]),
  create("a memory limit without its unit", { resources: { limits: { memory: 512 } } }, "is the unit missing?"),
];
