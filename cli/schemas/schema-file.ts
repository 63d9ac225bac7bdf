import { isUtf8 } from "node:buffer";
import path from "node:path";
import { buffer } from "node:stream/consumers";
import { decodeText } from "#base/bom-decoder.ts";
import { TidemarkError } from "#base/errors.ts";
import { isObject, parseJson } from "#base/shape.ts";
import type { SchemaType, VersionSelector } from "#contract/registry.ts";
import { isAssertion } from "#schemas/json/keywords.ts";
import { readBytes } from "../local/files.ts";

const TYPES: ReadonlyMap<string, SchemaType> = new Map([
  [".avsc", "AVRO"],
  [".proto", "PROTOBUF"],
  [".json", "JSON"],
]);
const ANNOTATION = /^(\$.+|title|description|default|examples|deprecated|readOnly|writeOnly)$/;

function reject(message: string): never {
  throw new TidemarkError("BAD_INPUT", message);
}

/**
 * The schema in a file, or on standard input, as text with line feeds and without a byte order mark.
 * @param type  From `--type`.
 * @throws TidemarkError BAD_INPUT
 */
export async function schemaIn(
  file: string,
  type: string | undefined,
): Promise<{ readonly schema: string; readonly schemaType: string }> {
  const name = file === "-" ? "standard input" : file;
  const schemaType =
    type?.toUpperCase() ??
    TYPES.get(path.extname(file).toLowerCase()) ??
    reject(`${name}: the schema type is unknown; add --type avro, protobuf or json`);
  const bytes = (file === "-" ? await buffer(process.stdin) : readBytes(file)) ?? reject(`${file}: no such file`);
  const schema = decodeText(bytes).replaceAll("\r\n", "\n");
  if (schema.includes("\0") || (schema.includes("\ufffd") && !isUtf8(bytes))) {
    reject(`${name}: is not valid UTF-8; save the file as UTF-8`);
  }
  if (schema.trim() === "") reject(`${name}: is empty`);
  const json = parseJson(schema);
  if (isObject(json) && isWrapper(json)) {
    // In the registry's API, the default type is Avro.
    const inner = [...TYPES.values()].find((one) => one === (json["schemaType"] ?? "AVRO")) ?? schemaType;
    const options = typeof json["schema"] === "string" ? `, and use --type ${inner.toLowerCase()}` : "";
    reject(`${name}: is not a schema, but wraps one in "schema"; extract it, as with \`jq -r .schema\`${options}`);
  }
  if (schemaType === "JSON" && isObject(json) && isData(json)) {
    reject(`${name}: has no keyword of JSON Schema, so it accepts every record; if that is intended, add "$schema"`);
  }
  if (type === undefined && schemaType === "JSON" && isAvro(json)) {
    reject(`${name}: is an Avro schema, but .json means JSON Schema; add --type avro`);
  }
  return { schema, schemaType };
}

/** A body of the registry's REST API, the output of `schemas show --json`, or Kafka Connect's envelope. */
const isWrapper = (json: Record<string, unknown>): boolean =>
  (typeof json["schema"] === "string" || isObject(json["schema"])) && !Object.keys(json).some(isKeyword);

const isKeyword = (name: string): boolean => isAssertion(name) || ["$schema", "$defs", "definitions"].includes(name);

/** Such as a sample record. JSON Schema ignores unknown keywords, but a `$ref` can point to a schema below one. */
function isData(json: Record<string, unknown>): boolean {
  const objects = [json];
  // The iteration includes the objects that it adds.
  for (const object of objects) {
    if (Object.keys(object).some(isKeyword)) return false;
    for (const member of Object.values(object)) if (isObject(member)) objects.push(member);
  }
  return Object.keys(json).some((name) => !ANNOTATION.test(name));
}

const isAvro = (value: unknown): boolean =>
  isObject(value) && ["record", "enum", "fixed"].some((type) => type === value["type"]);

/** Reads a value of `--reference`. A subject may contain colons. @throws TidemarkError BAD_INPUT */
export function referenceIn(text: string): { name: string; subject: string; version: VersionSelector } {
  const [, name, subject, version = "latest"] = /^([^=]+)=(.+?)(?::([0-9]+|latest))?$/s.exec(text) ?? [];
  if (name === undefined || subject === undefined) reject(`--reference ${text}: must be NAME=SUBJECT[:VERSION]`);
  return { name, subject, version: version === "latest" ? version : Number(version) };
}
