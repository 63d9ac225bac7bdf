import type { RegistryRequest, SubmittedSchema } from "#contract/registry.ts";
import { avro, record, referrer } from "../../../broker/registry/testing/registry-scene.ts";

const register = (subject: string, schema: SubmittedSchema): RegistryRequest => ({
  operation: "register",
  subject,
  schema,
});

const PROTOBUF = 'syntax = "proto3";\npackage shop;\nmessage Order { string id = 1; repeated int64 items = 2; }\n';
const JSON_SCHEMA = '{"type": "object", "properties": {"id": {"type": "string"}}, "required": ["id"]}';

/** One schema of each type. They are looked up again, which fails if a fingerprint has changed. */
const LIVE: readonly (readonly [string, SubmittedSchema])[] = [
  ["money", avro(record("Money", "cents"), { metadata: { properties: { owner: "shop" } } })],
  ["orders-value", referrer("Money", "money")],
  [":.staging:orders-value", { schemaType: "PROTOBUF", schema: PROTOBUF, references: [] }],
  ["orders-key", { schemaType: "JSON", schema: JSON_SCHEMA, references: [] }],
];

export const CHANGES: readonly RegistryRequest[] = [
  ...LIVE.map(([subject, schema]) => register(subject, schema)),
  register("hidden", avro('"int"')),
  register("purged", avro('"long"')),
  { operation: "deleteSubject", subject: "hidden" },
  { operation: "deleteSubject", subject: "purged" },
  { operation: "deleteSubject", subject: "purged", permanent: true },
  { operation: "setConfig", subject: "money", level: "FULL_TRANSITIVE" },
  { operation: "setMode", subject: "imported", mode: "IMPORT" },
  register("imported", avro('"string"', { id: 900, version: 4, ruleSet: { domainRules: [{ type: "CEL" }] } })),
];

export const READS: readonly RegistryRequest[] = [
  { operation: "listSchemas", deleted: true },
  { operation: "getConfig", subject: "money" },
  { operation: "getMode", subject: "imported" },
  ...LIVE.map(([subject, schema]): RegistryRequest => ({ operation: "lookUp", subject, schema })),
  // The id of the purged schema stays taken, and new ids continue from the import's floor.
  register("imported", avro('"bytes"', { id: 5 })),
  register("new", avro('"bytes"')),
];
