import { expect, test } from "@jest/globals";
import { Ajv, type Options } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import { isObject } from "#base/shape.ts";
import { jsonSchema } from "#schemas/json/language.ts";
import { sampleCount } from "#testing/sample.ts";
import { SeededRandom } from "../../harness/random.ts";
import { documentFor } from "./generated-documents.ts";
import { copyOf, type Keywords, NEGATING, SchemaGenerator, subschemasOf } from "./generated-schemas.ts";

const SEEDS = Number(process.env["JSON_SCHEMA_SEEDS"] ?? sampleCount(100));
const FIRST_SEED = Number(process.env["SEED"] ?? 1);
const DOCUMENTS_PER_PAIR = 200;
const META_SCHEMAS = {
  7: "http://json-schema.org/draft-07/schema#",
  2020: "https://json-schema.org/draft/2020-12/schema",
};
const OPTIONS: Options = {
  strict: false,
  meta: false,
  validateSchema: false,
  messages: false,
  code: { optimize: false },
};

/*
 * Confluent's exceptions, as changes to a schema. A document that only an exception lets pass is counted, and any
 * other document that the reader rejects fails the test. The fourth exception, `connect.type`, is not generated.
 */

/** The reader fills in the default of a required property. */
function omitRequiredWithDefault(schema: Keywords): void {
  const { required, properties } = schema;
  if (!Array.isArray(required) || !isObject(properties)) return;
  schema["required"] = required.filter((name) => !(isObject(properties[name]) && "default" in properties[name]));
}

/** No document matches two branches of the reader's oneOf. */
function relaxOneOf(schema: Keywords): void {
  if (!("oneOf" in schema)) return;
  schema["allOf"] = [...((schema["allOf"] ?? []) as unknown[]), { anyOf: schema["oneOf"] }];
  delete schema["oneOf"];
}

/** A writer with `properties` and without `type` writes objects. */
function assumeObject(schema: Keywords): void {
  if ("properties" in schema) schema["type"] ??= "object";
}

function withExceptions(root: Keywords, changes: readonly ((schema: Keywords) => void)[]): Keywords {
  const copy = copyOf(root);
  for (const schema of [copy, ...subschemasOf(copy, (keyword) => !NEGATING.includes(keyword))])
    for (const change of changes) change(schema);
  return copy;
}

function trySeed(seed: number, counts: Record<"pairs" | "accepted" | "documents" | "exceptions", number>): void {
  const random = new SeededRandom(seed, "json-schema");
  const draft = random.chance(0.3) ? 7 : 2020;
  const generator = new SchemaGenerator(random, draft);
  const first = generator.root();
  let second = first;
  for (let changes = random.between(1, 3); changes > 0; changes--) second = generator.changed(second);

  const parse = (schema: Keywords) =>
    jsonSchema.parse({ text: JSON.stringify({ $schema: META_SCHEMAS[draft], ...schema }), references: [] });
  const compare = (pair: { reader: Keywords; writer: Keywords }) =>
    jsonSchema.incompatibilities({ reader: parse(pair.reader), writer: parse(pair.writer), changed: "reader" });
  const validator = (schema: Keywords) => (draft === 7 ? new Ajv(OPTIONS) : new Ajv2020(OPTIONS)).compile(schema);

  const itself = compare({ reader: second, writer: second });
  if (itself.length > 0)
    throw new Error(`seed ${seed}: a schema rejects itself\n${JSON.stringify({ second, itself })}`);
  for (const [writer, reader] of [
    [first, second],
    [second, first],
  ] as const) {
    counts.pairs++;
    if (compare({ reader, writer }).length > 0) continue;
    counts.accepted++;
    const [isWritten, isRead] = [validator(writer), validator(reader)];
    const documents = Array.from({ length: DOCUMENTS_PER_PAIR }, () => documentFor(writer, random));
    const written = documents.filter((document) => isWritten(document));
    counts.documents += written.length;
    const unread = written.filter((document) => !isRead(document));
    if (unread.length === 0) continue;
    counts.exceptions++;
    const isAssumed = validator(withExceptions(writer, [assumeObject]));
    const isExcused = validator(withExceptions(reader, [omitRequiredWithDefault, relaxOneOf]));
    const failed = unread.filter((document) => isAssumed(document) && !isExcused(document));
    if (failed.length > 0)
      throw new Error(
        `seed ${seed}: the reader rejects a document\n${JSON.stringify({ writer, reader, document: failed[0] })}`,
      );
  }
}

test("if a pair of JSON Schemas is accepted, the writer's documents are valid under the reader", () => {
  const counts = { pairs: 0, accepted: 0, documents: 0, exceptions: 0 };
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) trySeed(seed, counts);
  if (process.env["JSON_SCHEMA_SEEDS"] !== undefined) console.log(JSON.stringify(counts));
  // The generators must produce both verdicts, and valid documents.
  expect(counts.accepted).toBeGreaterThan(counts.pairs / 4);
  expect(counts.accepted).toBeLessThan(counts.pairs * 0.9);
  expect(counts.documents).toBeGreaterThan(counts.accepted * 50);
}, 3_600_000);
