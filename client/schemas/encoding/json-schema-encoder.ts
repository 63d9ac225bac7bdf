import { createContext, Script } from "node:vm";
import { isObject } from "#base/shape.ts";
import { Documents } from "#schemas/json/documents.ts";
import { parseJsonText, printJson } from "#schemas/json-text.ts";
import { reject } from "#schemas/limits.ts";
import type { SchemaTexts } from "../compiled-schema.ts";
import type { Encode } from "./json-input.ts";
import { Validator } from "./json-schema/validator.ts";

/** A pattern or nested alternatives can take exponential time, during which the process would ignore ctrl-C. */
const VALIDATION_MS_MAX = 10_000;

/** The payload keeps its numbers as they are written. */
export function jsonSchemaEncoder(texts: SchemaTexts, names: readonly string[]): Encode {
  const documents = new Documents();
  const [root] = texts.map((text, at) => documents.add(names[at] ?? "", parseJsonText(text)));
  const validator = new Validator(documents, root!);
  // Only a script can have a timeout.
  const [script, context] = [new Script("validate()"), createContext()];
  return (input) => {
    context["validate"] = (): void => validator.validate(input);
    try {
      script.runInContext(context, { timeout: VALIDATION_MS_MAX });
    } catch (error) {
      if (!isObject(error)) throw error;
      const { code, name } = error;
      if (code === "ERR_SCRIPT_EXECUTION_TIMEOUT") reject(`validation takes more than ${VALIDATION_MS_MAX / 1000} s`);
      if (name === "RangeError") reject("the schema's references form a cycle, or are nested too deeply");
      throw error;
    }
    return Buffer.from(printJson(input.json));
  };
}
