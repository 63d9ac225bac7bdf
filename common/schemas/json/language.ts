import { type JsonValue, normalizedJson, parseJsonText, printJson } from "../json-text.ts";
import type { SchemaLanguage } from "../schema-language.ts";
import { Comparison } from "./comparison.ts";
import { type Document, Documents } from "./documents.ts";
import { link } from "./linker.ts";
import { incompatibilityOf } from "./rule-context.ts";
import type { Subschema } from "./subschema.ts";

export interface JsonSchema {
  readonly json: JsonValue;
  readonly root: Subschema;
  /** The references that the schema uses, directly or not. */
  readonly referenced: readonly Document[];
}

/** JSON Schema, drafts 4 to 2020-12. */
export const jsonSchema: SchemaLanguage<JsonSchema> = {
  parse({ text, references }) {
    const documents = new Documents();
    const root = documents.add("", parseJsonText(text));
    for (const reference of references) documents.add(reference.name, parseJsonText(reference.text));
    const linked = link(documents, root);
    documents.used.delete(root.resource.document);
    return { json: root.json, root: linked, referenced: [...documents.used] };
  },
  canonical({ json, referenced }) {
    const others = referenced.map((document) => normalizedJson([document.name, document.json])).sort();
    return {
      text: printJson(json),
      normalized: [normalizedJson(json), ...others].join("\n"),
      form: "text",
      formOnly: "",
    };
  },
  print: ({ json }) => printJson(json),
  incompatibilities: ({ reader, writer, changed, comparesValues = false }) =>
    new Comparison({ comparesValues })
      .compare(reader.root, [writer.root])
      .map((finding) => incompatibilityOf(finding, changed)),
};
