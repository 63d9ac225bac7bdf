import { crc32c } from "#base/crc32c.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import { object, optional, text } from "#base/shape.ts";
import { metadataRows, metadataVersion } from "#contract/row-shapes.ts";
import type { ImageUpdate } from "./metadata-image.ts";

export const JSON_FILE = "metadata.json";

/** The last field is the CRC-32C of all bytes before it. Older versions ignore the field. */
const trailerOf = (crc: number): string => `,"crc32c":${crc}}`;
const TRAILER_START = ',"crc32c":';
const UNCHECKED_FIELDS = new Set(["version", "writer", "rows"]);

const jsonShape = object({ version: metadataVersion, writer: optional(text), rows: metadataRows });

export interface MetadataJson {
  readonly update: Omit<ImageUpdate, "kind">;
  /** False for the file of an older version, which has no checksum. */
  readonly isVerified: boolean;
}

export function* encodeMetadataJson({ version, writer, rows }: ImageUpdate): Generator<Uint8Array> {
  let crc = 0;
  let held: Uint8Array | null = null;
  for (const piece of jsonPieces({ version, writer, rows })) {
    if (held !== null) {
      crc = crc32c(held, crc);
      yield held;
    }
    held = Buffer.from(piece);
  }
  const unclosed = held!.subarray(0, -1);
  yield Buffer.concat([unclosed, Buffer.from(trailerOf(crc32c(unclosed, crc)))]);
}

/** Null if the content is damaged. */
export function decodeMetadataJson(content: Uint8Array): MetadataJson | null {
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
  let value: unknown;
  try {
    value = JSON.parse(bytes.toString());
  } catch {
    return null;
  }
  if (!jsonShape(value)) return null;
  const { version, writer, rows } = value as ImageUpdate;
  const update = { version, writer, rows };
  // A field of any other name is a checksum, perhaps a damaged one.
  if (Object.keys(value as object).every((field) => UNCHECKED_FIELDS.has(field))) return { update, isVerified: false };
  const at = bytes.lastIndexOf(TRAILER_START);
  const isValid = at >= 0 && bytes.subarray(at).toString() === trailerOf(crc32c(bytes.subarray(0, at)));
  return isValid ? { update, isVerified: true } : null;
}
