import assert from "node:assert/strict";
import { clone, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { isTidemarkError } from "#base/errors.ts";
import type { SchemaType } from "#contract/registry.ts";
import { languages } from "#schemas/languages.ts";
import { elementsOf } from "#schemas/protobuf/descriptors.ts";
import { protobuf as protobufLanguage } from "#schemas/protobuf/language.ts";
import { addSyntheticOneofs } from "#schemas/protobuf/parser.ts";
import { REFERENCES, VALID } from "#schemas/protobuf/testing/examples.ts";
import { generatedFile, mutatedFile } from "#schemas/protobuf/testing/generated-file.ts";
import type { CanonicalSchema, SchemaLanguage, SchemaSource } from "#schemas/schema-language.ts";
import { avroPair } from "../../harness/avro-pairs.ts";
import { SeededRandom } from "../../harness/random.ts";
import type { Target } from "../target.ts";

type References = SchemaSource["references"];

const JSON_REFERENCES: References = [{ name: "item.json", text: '{"$defs":{"id":{"type":"integer","minimum":0}}}' }];
const JSON_SCHEMAS: readonly object[] = [
  {
    type: "object",
    properties: { id: { $ref: "item.json#/$defs/id" }, next: { $ref: "#" }, state: { enum: ["new", 1, null] } },
    patternProperties: { "^x-": { type: ["string", "null"], maxLength: 9, pattern: "a+" } },
    additionalProperties: false,
    required: ["id"],
    dependencies: { next: ["state"], state: { minProperties: 2 } },
  },
  {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    $id: "https://example.com/order",
    $defs: { a: { $anchor: "a", anyOf: [{ const: 1.5 }, { $ref: "#/$defs/b" }] }, b: { items: { $ref: "#a" } } },
    oneOf: [{ type: "array", prefixItems: [{ $ref: "#a" }, true], uniqueItems: true, minItems: 1 }, { type: "null" }],
  },
  {
    $schema: "http://json-schema.org/draft-04/schema#",
    definitions: { n: { type: "number", maximum: 1e21, exclusiveMaximum: true, multipleOf: 0.25 } },
    allOf: [{ items: [{ $ref: "#/definitions/n" }], additionalItems: false }, { not: { type: "string" } }],
  },
];

/** Checks the properties of one schema. @throws TidemarkError BAD_INPUT if the schema is invalid. */
function checked(language: SchemaLanguage<unknown>, source: SchemaSource): unknown {
  const schema = language.parse(source);
  const canonical = language.canonical(schema);
  const isValid = (language.violation?.(schema) ?? null) === null;
  const reparsed = (text: string): CanonicalSchema => {
    const again = language.parse({ ...source, text });
    if (isValid) assert.equal(language.violation?.(again) ?? null, null);
    assert.deepEqual(
      language.incompatibilities({ reader: schema, writer: again, changed: "reader", comparesValues: true }),
      [],
    );
    return language.canonical(again);
  };
  try {
    assert.deepEqual(reparsed(canonical.text), canonical);
    if (!isValid) return schema;
    assert.equal(reparsed(language.print(schema, "serialized")).normalized, canonical.normalized);
    const expectedOfText = canonical.form === "text" ? canonical : withOneofNamesOfProtoc(source);
    assert.equal(reparsed(language.print(schema, "text")).normalized, expectedOfText.normalized);
  } catch (cause) {
    // BAD_INPUT would pass as the declared error.
    throw isTidemarkError(cause) ? new Error("an accepted schema was rejected later", { cause }) : cause;
  }
  return schema;
}

/** Text cannot name a synthetic oneof. The name counts nevertheless, because stored fingerprints include it. */
function withOneofNamesOfProtoc(descriptor: SchemaSource): CanonicalSchema {
  const file = clone(FileDescriptorProtoSchema, protobufLanguage.parse(descriptor).file);
  for (const { kind, proto } of elementsOf(file)) {
    if (kind !== "message") continue;
    proto.oneofDecl.length -= proto.field.filter(({ proto3Optional }) => proto3Optional).length;
    addSyntheticOneofs(proto);
  }
  const text = Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString("base64");
  return protobufLanguage.canonical(protobufLanguage.parse({ ...descriptor, text }));
}

function descriptorWithOtherOneofName(): Buffer<ArrayBuffer> {
  const { file } = protobufLanguage.parse({
    text: 'syntax = "proto3"; message M { optional int32 a = 1; }',
    references: [],
  });
  file.messageType[0]!.oneofDecl[0]!.name = "_b";
  return Buffer.from(toBinary(FileDescriptorProtoSchema, file));
}

interface Kind {
  readonly name: string;
  readonly type: SchemaType;
  readonly references: References;
  /** Between the versions of a schema in one input. Lines of JSON get structural mutations. */
  readonly separator: string | null;
  readonly samples: readonly (string | Buffer)[];
}

function targetOf({ name, type, references, separator, samples }: Kind): Target {
  const language = languages[type];
  const decode = (input: Buffer): boolean => {
    const texts = separator === null ? [input.toString("base64")] : input.toString().trimEnd().split(separator, 2);
    const [reader, writer = reader] = texts.map((text) => checked(language, { text, references }));
    const [withoutValues, withValues] = [false, true].map((comparesValues) => {
      const [backward, forward] = (["reader", "writer"] as const).map(
        (changed) => language.incompatibilities({ reader, writer, changed, comparesValues }).length === 0,
      );
      assert.equal(backward, forward, "the verdict must not depend on which schema is the new one");
      return backward;
    });
    assert(withoutValues || !withValues, "comparing values must not accept a change that is otherwise rejected");
    return true;
  };
  return {
    name,
    samples: samples.map((sample) => ({ bytes: Buffer.from(sample), value: true })),
    decode,
    errors: ["BAD_INPUT"],
  };
}

function parses(type: SchemaType, source: SchemaSource): boolean {
  try {
    languages[type].parse(source);
    return true;
  } catch (error) {
    if (isTidemarkError(error)) return false;
    throw error;
  }
}

function avroSamples(): string[] {
  const pairs = Array.from({ length: 30 }, (_, seed) => avroPair(seed).texts);
  const usable = pairs.filter((texts) => texts.every((text) => parses("AVRO", { text, references: [] })));
  const decimal = (scale: number): string =>
    JSON.stringify(["null", { type: "bytes", logicalType: "decimal", precision: 9, scale }]);
  return [...usable, [decimal(2), decimal(4)]].map((texts) =>
    texts.map((text) => text.replace(/\n */g, "")).join("\n"),
  );
}

export function schemaTargets(): Target[] {
  const random = new SeededRandom(1, "schemas");
  const protobuf = { type: "PROTOBUF", references: REFERENCES } as const;
  const generated = Array.from({ length: 6 }, () => generatedFile(random));
  const files = [...Object.values(VALID), ...generated.filter((text) => parses("PROTOBUF", { ...protobuf, text }))];
  const versions = files.map((text) => {
    const changed = mutatedFile(text, random);
    return `${text}\0${parses("PROTOBUF", { ...protobuf, text: changed }) ? changed : text}`;
  });
  const fields = ["repeated int64 a = 1; E b = 2;", "int32 a = 1; bool b = 2;"];
  versions.push(fields.map((body) => `syntax = "proto3"; message M { ${body} } enum E { A = 0; B = 2; }`).join("\0"));
  const descriptors = files.map((text) => {
    const schema = languages.PROTOBUF.parse({ ...protobuf, text });
    return Buffer.from(languages.PROTOBUF.print(schema, "serialized"), "base64");
  });
  descriptors.push(descriptorWithOtherOneofName());
  const json = JSON_SCHEMAS.map((schema) => `${JSON.stringify(schema)}\n${JSON.stringify(schema)}`);
  const kinds: Kind[] = [
    { name: "Avro schemas", type: "AVRO", references: [], separator: "\n", samples: avroSamples() },
    { name: "JSON schemas", type: "JSON", references: JSON_REFERENCES, separator: "\n", samples: json },
    { name: "Protobuf files", ...protobuf, separator: "\0", samples: versions },
    { name: "Protobuf descriptors", ...protobuf, separator: null, samples: descriptors },
  ];
  return kinds.map(targetOf);
}
