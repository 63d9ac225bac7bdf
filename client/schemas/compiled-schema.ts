import type { Framed } from "./wire-format.ts";

/** A parsed schema, as a function that decodes one key or value. @throws TidemarkError BAD_INPUT */
export type CompiledSchema = (framed: Framed) => { readonly json: string; readonly name: string | null };

/** The text of a schema, followed by the texts of all the schemas that it references. */
export type SchemaTexts = readonly [string, ...string[]];
