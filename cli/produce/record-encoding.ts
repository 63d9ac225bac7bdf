import { isUtf8 } from "node:buffer";
import { isDeepStrictEqual } from "node:util";
import { TidemarkError } from "#base/errors.ts";
import { isObject } from "#base/shape.ts";
import { type JsonObject, type JsonValue, parseJsonText } from "#schemas/json-text.ts";
import type { Encodings } from "../../client/consumer/json-line.ts";
import type { NewRecord } from "../../client/producer/new-record.ts";
import { framingOf, RECORD_PARTS, type RecordPart, withoutIdHeader } from "../../client/schemas/wire-format.ts";
import { editsOf } from "./json-edits.ts";
import { isTextOf, type LineFields, recordOfFields } from "./json-record.ts";
import type { TopicSchemas } from "./topic-schemas.ts";

type Schemas = Pick<TopicSchemas, "encoders" | "decode">;

interface Line {
  readonly bytes: Buffer;
  readonly fields: LineFields;
}

const OTHER_PART = { key: "value", value: "key" } as const;

const invalid = (message: string): TidemarkError => new TidemarkError("BAD_INPUT", message);

/** With all digits of its numbers. The line is nested deeper than its key and value. */
const exactJson = ({ bytes }: Line, part: RecordPart): JsonValue =>
  (parseJsonText(bytes.toString(), { levelsPerDepth: 2 }) as JsonObject).get(part) ?? null;

/** What `consume` printed about the schema of a part. */
function schemaFacts({ fields }: Line, part: RecordPart): LineFields {
  const facts = fields[`${part}Schema`];
  return isObject(facts) ? facts : {};
}

const isUndecodedText = ({ fields }: Line, part: RecordPart): boolean =>
  fields["offset"] !== undefined && fields[`${part}Schema`] === undefined && typeof fields[part] === "string";

/** With the id in a header, encoded bytes that were exported as text look like a string that is to be encoded. */
function rejectIfAmbiguous(line: Line, record: NewRecord, part: RecordPart): void {
  if (record[part] !== null || !isUndecodedText(line, part)) return;
  if (withoutIdHeader(record.headers, part).length === record.headers.length) return;
  const advice = `omit --${part}-schema to keep its bytes, or remove the header __${part}_schema_id to encode it`;
  throw invalid(`${part} was exported without decoding; ${advice}`);
}

const withEncoded = (record: NewRecord, part: RecordPart, bytes: Buffer | null): NewRecord => ({
  ...record,
  [part]: bytes,
  headers: withoutIdHeader(record.headers, part),
});

/** Decides for each key and value whether it is encoded, or keeps its exported bytes. Errors are BAD_INPUT. */
export class RecordEncoding {
  readonly #schemas: Schemas;
  readonly #warn: (message: string) => void;
  readonly #warned = new Set<string>();

  constructor(schemas: Schemas, warn: (message: string) => void) {
    this.#schemas = schemas;
    this.#warn = warn;
  }

  /** For a record whose key and value are the texts of a plain line. */
  ofTexts(texts: NewRecord): NewRecord {
    let record = texts;
    for (const part of RECORD_PARTS) {
      const [encoder, text] = [this.#schemas.encoders[part], texts[part]];
      if (encoder === undefined || text === null) continue;
      if (!isUtf8(text)) throw invalid("the line is not valid UTF-8; save the file as UTF-8");
      // `consume` prints nothing for null. A tombstone deletes data, so it must be explicit.
      if (text.length === 0 && part === "value")
        throw invalid("the value is empty; a tombstone requires --format json");
      const otherSuitsAvroJson = (): boolean => {
        const other = texts[OTHER_PART[part]];
        return !other?.length || this.#suitsAvroJson(OTHER_PART[part], () => parseJsonText(other.toString()));
      };
      const bytes = text.length === 0 ? null : encoder.encodeText(text.toString(), { otherSuitsAvroJson });
      record = withEncoded(record, part, bytes);
    }
    return record;
  }

  async ofJson(line: Line, encodings: Encodings): Promise<NewRecord> {
    const parts = RECORD_PARTS.filter((part) => this.#isJson(line, part));
    const omitted = Object.fromEntries(parts.map((part) => [part, undefined]));
    let record = recordOfFields({ ...line.fields, ...omitted }, encodings);
    for (const part of parts) {
      if (record[part] !== null && (await this.#keepsBytes(line, record, part))) continue;
      rejectIfAmbiguous(line, record, part);
      const [json, { name }] = [exactJson(line, part), schemaFacts(line, part)];
      const encoder = this.#schemas.encoders[part]!;
      const other = OTHER_PART[part];
      const otherSuitsAvroJson = (): boolean =>
        !parts.includes(other) ||
        line.fields[other] === null ||
        this.#suitsAvroJson(other, () => exactJson(line, other));
      const defaultMessage = typeof name === "string" ? name : null;
      const bytes = json === null ? null : encoder.encode(json, { defaultMessage, otherSuitsAvroJson });
      record = withEncoded(record, part, bytes);
    }
    return record;
  }

  #suitsAvroJson(part: RecordPart, readInput: () => JsonValue): boolean {
    return this.#schemas.encoders[part]?.suitsAvroJson(readInput) ?? true;
  }

  /** False if the line has the part only as bytes, in text or base64. */
  #isJson(line: Line, part: RecordPart): boolean {
    const { fields } = line;
    const given = fields[part];
    if (given === undefined) return false;
    if (fields[`${part}Schema`] !== undefined && fields[`${part}Base64`] !== undefined) return true;
    if (this.#schemas.encoders[part] === undefined) return false;
    if (!isUndecodedText(line, part)) return true;
    // Encoded bytes that are valid UTF-8 are exported as text, which starts with their schema id.
    return framingOf({ key: null, value: Buffer.from(given as string), headers: [] }, "value") === null;
  }

  /** False only if the part has an encoder. Without one an edit is rejected: either field may be the edited one. */
  async #keepsBytes(line: Line, record: NewRecord, part: RecordPart): Promise<boolean> {
    const { fields } = line;
    if (fields[`${part}Schema`] === undefined) return isTextOf(record[part]!, fields[part], "utf8");
    const canEncode = this.#schemas.encoders[part] !== undefined;
    const stored = await this.#storedJson(line, record, part);
    if ("problem" in stored) {
      const outcome = canEncode ? `${part} is encoded even if it is unedited` : `any edit of ${part} is ignored`;
      this.#warnOnce(part, `${outcome}, because ${part}Base64 cannot be decoded: ${stored.problem}`);
      return !canEncode;
    }
    // Most lines are exactly as `consume` printed them, and need not be parsed again.
    const isVerbatim = line.bytes.includes(`"${part}":${stored.json},`);
    if (isVerbatim && isDeepStrictEqual(fields[part], JSON.parse(stored.json))) return true;
    const { edited, rounded } = editsOf(
      { given: exactJson(line, part), stored: parseJsonText(stored.json, { levelsPerDepth: 2 }) },
      part,
    );
    if (rounded !== null) {
      const problem = `${rounded} seems to have been rounded by a JSON tool`;
      if (edited !== null) throw invalid(`${problem}; restore its digits, or remove ${part}Base64 to accept it`);
      this.#warnOnce(
        "rounded",
        `${problem}, so the exact ${part}Base64 is written; remove that field to change the number`,
      );
    }
    if (edited === null || canEncode) return edited === null;
    const selector = /^\d+$/.test(stored.id) ? `id:${stored.id}` : "latest";
    const advice = `add --${part}-schema ${selector} to encode the edit, or remove ${part} to write the bytes`;
    throw invalid(`${edited} differs from ${part}Base64; ${advice}`);
  }

  async #storedJson(
    line: Line,
    record: NewRecord,
    part: RecordPart,
  ): Promise<{ json: string; id: string } | { problem: string }> {
    const { topic } = line.fields;
    const decoding = await this.#schemas.decode(record, part, typeof topic === "string" ? topic : undefined);
    if (decoding.kind === "failed") return { problem: decoding.error };
    if (decoding.kind === "plain") return { problem: decoding.reason ?? "it has no schema id" };
    const [{ id, format, name }, printed] = [decoding.schema, schemaFacts(line, part)];
    if (printed["format"] === format && printed["name"] === name) return { json: decoding.json, id };
    return { problem: `id ${id} names another schema in this registry` };
  }

  #warnOnce(key: string, message: string): void {
    if (!this.#warned.has(key)) this.#warn(message);
    this.#warned.add(key);
  }
}
