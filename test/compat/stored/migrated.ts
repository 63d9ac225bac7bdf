import type { SchemaVersion } from "../../../client/schemas/registry/registry-api.ts";

/* The content of migrated.tar.gz and migrated-backup.tar.gz: a cluster in the middle of a migration. */

export const UP_OPTIONS: readonly string[] = ["--brokers", "1", "--http-port", "0", "--schemas"];

/** Its log starts at 2. Offset 4 is an aborted record, and offsets 5 and 7 are transaction markers. */
export const MIRRORED = { topic: "orders", records: ["2 third", "3 fourth", "6 committed"], logEnd: 8 } as const;

/** Offset 2 is the marker of the promotion. */
export const PROMOTED = { topic: "payments", records: ["0 first", "1 second", "3 promoted"], logEnd: 4 } as const;

/** A local topic with one record of the schema with id 2. */
export const ENCODED = {
  topic: "invoices",
  bytes: Buffer.from([0, 0, 0, 0, 2, 84]),
  value: { total: { cents: 42 } },
} as const;

const MONEY = '{"type":"record","name":"Money","fields":[{"name":"cents","type":"long"}]}';
const INVOICE = '{"type":"record","name":"Invoice","fields":[{"name":"total","type":"Money"}]}';
const PROTOBUF = 'syntax = "proto3";\npackage shop;\nmessage Order { string id = 1; }\n';
const JSON_SCHEMA = '{"type":"object","properties":{"id":{"type":"string"}}}';
const references = [{ name: "Money", subject: "money", version: 1 }];

/** In the order of their registration. */
export const SCHEMAS: readonly SchemaVersion[] = [
  { id: 1, subject: "money", version: 1, schemaType: "AVRO", schema: MONEY, references: [] },
  { id: 2, subject: "invoices-value", version: 1, schemaType: "AVRO", schema: INVOICE, references },
  { id: 3, subject: "shipments-value", version: 1, schemaType: "PROTOBUF", schema: PROTOBUF, references: [] },
  { id: 4, subject: "shipments-key", version: 1, schemaType: "JSON", schema: JSON_SCHEMA, references: [] },
  { id: 5, subject: "counts-value", version: 1, schemaType: "AVRO", schema: '"int"', references: [] },
  { id: 6, subject: "counts-value", version: 2, schemaType: "AVRO", schema: '"long"', references: [] },
];

export const SOFT_DELETED = { subject: "counts-value", version: 1 } as const;
export const LEVEL = { subject: "money", level: "FULL_TRANSITIVE" } as const;
