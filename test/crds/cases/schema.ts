import { type CreateCase, schema, type UpdateCase, type Value } from "../../harness/kubernetes/case.ts";

const create = (says: string, over: Value, rest: Partial<CreateCase> = {}): CreateCase => ({
  says,
  kind: "Schema",
  spec: schema(over),
  ...rest,
});

export const schemaCases: readonly CreateCase[] = [
  create("the least that a Schema must say", {}, { becomes: { schemaType: "AVRO" } }),
  create("no Cluster", { clusterRef: undefined }, { refused: "spec.clusterRef: Required value" }),
  create("no versions", { versions: undefined }, { refused: "spec.versions: Required value" }),
  create("a level in lower case", { compatibility: "full" }, { refused: "supported values" }),
  create(
    "a reference to the latest version, which would change",
    { versions: [{ schema: "{}", references: [{ name: "a", subject: "a", version: -1 }] }] },
    { refused: "should be greater than or equal to 1" },
  ),
  ...["Orders_1.eu-value", "shop/money.proto", ":.eu:orders-value"].map((subject) =>
    create(`subject ${subject}`, { subject }),
  ),
  ...[":.:orders", ":.eu:", ":*:a", "a b", "a\n"].map((subject) =>
    create(`subject ${JSON.stringify(subject)}`, { subject }, { refused: "must be printable ASCII characters" }),
  ),
];

const update = (says: string, [before, after]: readonly [Value, Value], refused?: string): UpdateCase => ({
  says,
  kind: "Schema",
  before: schema(before),
  after: { spec: schema(after) },
  ...(refused !== undefined && { refused }),
});

export const schemaUpdates: readonly UpdateCase[] = [
  update("a Schema gets a version", [{}, { versions: [{ schema: '"int"' }, { schema: '"long"' }] }]),
  update("a Schema gets another subject", [{ subject: "a" }, { subject: "b" }], "subjects cannot be renamed"),
  update("a Schema loses its subject", [{ subject: "a" }, {}], "subjects cannot be renamed"),
  update("a Schema names another Cluster", [{}, { clusterRef: { name: "d" } }], "cannot move to another Cluster"),
];
