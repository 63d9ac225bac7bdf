import { TidemarkError } from "../base/errors.ts";
import type { SchemaSource } from "./schema-language.ts";

/* Schemas and records are untrusted. These limits bound the time and the memory that one of them can take. */

export const MEBIBYTE = 1024 * 1024;
/** For an encoded key or value, and for its JSON. */
export const RECORD_BYTES_MAX = 16 * MEBIBYTE;
/** For the values in a JSON record, and the encoded fields in a Protobuf record. */
export const VALUES_MAX = 1_000_000;
/** For a schema together with its references. */
export const SCHEMA_BYTES_MAX = 4 * MEBIBYTE;
/** For one schema in the registry. */
export const SCHEMA_TEXT_BYTES_MAX = MEBIBYTE;
/** For the schemas that one schema in the registry references, directly or not. */
export const REFERENCES_MAX = 1000;
const DEPTH_MAX = 200;
const NAME_LENGTH_MAX = 512;

/** Ends the parsing of a schema or a record. `problem` continues a sentence that names the schema. */
export function reject(problem: string): never {
  throw new TidemarkError("BAD_INPUT", problem);
}

export function checkDepth(depth: number): void {
  if (depth > DEPTH_MAX) reject(`it is nested more than ${DEPTH_MAX} levels deep`);
}

export function checkedName(name: string): string {
  return name.length > NAME_LENGTH_MAX ? reject(`a name is longer than ${NAME_LENGTH_MAX} characters`) : name;
}

/** Applies the registry's limits, without parsing. */
export function checkSize({ text, references }: SchemaSource): void {
  if (references.length > REFERENCES_MAX) reject(`it references more than ${REFERENCES_MAX} schemas`);
  const ownBytes = Buffer.byteLength(text);
  if (ownBytes > SCHEMA_TEXT_BYTES_MAX) reject(`it is larger than ${SCHEMA_TEXT_BYTES_MAX / MEBIBYTE} MiB`);
  const totalBytes = references.reduce((sum, reference) => sum + Buffer.byteLength(reference.text), ownBytes);
  if (totalBytes > SCHEMA_BYTES_MAX)
    reject(`with its references, it is larger than ${SCHEMA_BYTES_MAX / MEBIBYTE} MiB`);
}
