import { isUtf8 } from "node:buffer";
import { isObject, parseJson } from "#base/shape.ts";
import type { CompiledSchema, SchemaTexts } from "./compiled-schema.ts";
import { JsonWriter } from "./json-writer.ts";
import { checkDepth, reject, VALUES_MAX } from "#schemas/limits.ts";

const TITLE_LENGTH_MAX = 200;

export function parsedJson(text: string): unknown {
  const value = parseJson(text);
  return value === undefined ? reject("it is not valid JSON") : value;
}

/** The payload is JSON already. It is not validated against the schema, so no `$ref` is followed. */
export function compileJsonSchema([text]: SchemaTexts): CompiledSchema {
  const schema = parsedJson(text);
  const title = isObject(schema) ? schema["title"] : null;
  const name = typeof title === "string" ? title.slice(0, TITLE_LENGTH_MAX) : null;
  return ({ afterId, payload }) => ({ json: compactJson(payload ?? afterId), name });
}

/** Removes the white space between tokens, and changes no token. */
function compactJson(bytes: Buffer): string {
  if (!isUtf8(bytes)) reject("it is not valid UTF-8");
  const text = bytes.toString();
  const json = new JsonWriter(bytes.length);
  let [start, depth, values] = [0, 0, 0];
  for (let at = 0; at < text.length; at++) {
    const character = text[at]!;
    if (character === '"') {
      for (at++; at < text.length && text[at] !== '"'; at++) if (text[at] === "\\") at++;
    } else if (character <= " ") {
      if (at > start) json.write(text.slice(start, at));
      start = at + 1;
    } else if (character === "]" || character === "}") {
      depth--;
    } else if (character === "[" || character === "{" || character === ",") {
      if (character !== ",") checkDepth(++depth);
      if (++values > VALUES_MAX) reject(`it has more than ${VALUES_MAX} values`);
    }
  }
  json.write(text.slice(start));
  // Only now is it known that parsing needs a bounded amount of memory.
  parsedJson(text);
  return json.text;
}
