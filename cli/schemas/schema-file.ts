import { isUtf8 } from "node:buffer";
import path from "node:path";
import { buffer } from "node:stream/consumers";
import { decodeText } from "#base/bom-decoder.ts";
import { TidemarkError } from "#base/errors.ts";
import { isObject, parseJson } from "#base/shape.ts";
import type { SchemaType, VersionSelector } from "#contract/registry.ts";
import { readBytes } from "../local/files.ts";

const TYPES: ReadonlyMap<string, SchemaType> = new Map([
  [".avsc", "AVRO"],
  [".proto", "PROTOBUF"],
  [".json", "JSON"],
]);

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
  if (type === undefined && schemaType === "JSON" && isAvro(parseJson(schema))) {
    reject(`${name}: is an Avro schema, but .json means JSON Schema; add --type avro`);
  }
  return { schema, schemaType };
}

const isAvro = (value: unknown): boolean =>
  isObject(value) && ["record", "enum", "fixed"].some((type) => type === value["type"]);

/** Reads a value of `--reference`. A subject may contain colons. @throws TidemarkError BAD_INPUT */
export function referenceIn(text: string): { name: string; subject: string; version: VersionSelector } {
  const [, name, subject, version = "latest"] = /^([^=]+)=(.+?)(?::([0-9]+|latest))?$/s.exec(text) ?? [];
  if (name === undefined || subject === undefined) reject(`--reference ${text}: must be NAME=SUBJECT[:VERSION]`);
  return { name, subject, version: version === "latest" ? version : Number(version) };
}
