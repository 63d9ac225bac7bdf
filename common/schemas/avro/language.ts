import type { SchemaLanguage } from "../schema-language.ts";
import { avroIncompatibilities } from "./compatibility.ts";
import type { AvroSchema } from "./model.ts";
import { parseAvro } from "./parser.ts";
import { normalizeAvro, printAvro } from "./printer.ts";
import { checkDefinitions, violationOf } from "./validation.ts";

export const avro: SchemaLanguage<AvroSchema> = {
  parse({ text, references }) {
    const texts = references.map((reference) => reference.text);
    const schema = parseAvro(text, texts, "merge");
    checkDefinitions(schema);
    return schema;
  },
  violation: violationOf,
  canonical: (schema) => ({ text: printAvro(schema), normalized: normalizeAvro(schema), form: "text", formOnly: "" }),
  print: printAvro,
  incompatibilities: avroIncompatibilities,
};
