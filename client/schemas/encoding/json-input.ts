import { TidemarkError } from "#base/errors.ts";
import { excerpt } from "#schemas/avro/model.ts";
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue, printJson } from "#schemas/json-text.ts";
import { dateTimeText } from "../json-values.ts";

/** Arithmetic on digits takes more than linear time. The decoders have the same limit. */
const DIGITS_MAX = 2400;
const NON_FINITE: readonly JsonValue[] = ["NaN", "Infinity", "-Infinity"];
const QUOTED_NUMBER = /^-?\d{1,400}(?:\.\d{1,400})?(?:e[+-]?\d{1,9})?$/i;
const DATE_TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)?$/;

/** A value does not have its schema's type. Unlike an exceeded limit, this only rules out one branch of a union. */
export class Mismatch extends TidemarkError {
  readonly path: string;

  constructor({ path }: JsonInput, problem: string) {
    super("BAD_INPUT", `${excerpt(path)} ${problem}`);
    this.path = path;
  }
}

/** The number `unscaled` × 10^-`scale`. */
export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

/** A JSON value and its place in a record. It reads the forms of json-values.ts; every method throws `Mismatch`. */
export class JsonInput {
  readonly json: JsonValue;
  /** Such as `value.items[2].price`. */
  readonly path: string;

  constructor(json: JsonValue, path: string) {
    this.json = json;
    this.path = path;
  }

  fail(problem: string): never {
    throw new Mismatch(this, problem);
  }

  expected(what: string): never {
    const { json } = this;
    const actual = isJsonObject(json) ? "an object" : isJsonArray(json) ? "an array" : excerpt(printJson(json));
    return this.fail(`must be ${what}, not ${actual}`);
  }

  child(name: string, json: JsonValue = null): JsonInput {
    return new JsonInput(json, `${this.path}.${name}`);
  }

  members(): Map<string, JsonInput> {
    if (!isJsonObject(this.json)) return this.expected("an object");
    return new Map(Array.from(this.json, ([name, json]) => [name, this.child(name, json)]));
  }

  items(): JsonInput[] {
    if (!isJsonArray(this.json)) return this.expected("an array");
    return this.json.map((json, index) => new JsonInput(json, `${this.path}[${index}]`));
  }

  boolean(): boolean {
    return typeof this.json === "boolean" ? this.json : this.expected("true or false");
  }

  string(): string {
    if (typeof this.json !== "string") return this.expected("a string");
    return this.json.isWellFormed() ? this.json : this.fail("has an unpaired surrogate, which UTF-8 cannot represent");
  }

  bytes(): Buffer {
    const bytes = Buffer.from(typeof this.json === "string" ? this.json : "", "base64");
    // Node skips invalid characters.
    return bytes.toString("base64") === this.json ? bytes : this.expected("a base64 string");
  }

  float(bits: 32 | 64): number {
    if (NON_FINITE.includes(this.json)) return Number(this.json);
    if (!(this.json instanceof JsonNumber)) return this.expected("a number");
    const value = bits === 32 ? Math.fround(this.json.value) : this.json.value;
    return Number.isFinite(value) ? value : this.expected(`a ${bits}-bit floating-point number`);
  }

  integer(bits: number, sign: "signed" | "unsigned" = "signed"): bigint {
    const value = this.json instanceof JsonNumber ? rescaled(this.decimal(), 0) : null;
    if (value === null) return this.expected("an integer");
    const truncated = sign === "signed" ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value);
    return truncated === value ? value : this.expected(`a ${bits}-bit ${sign} integer`);
  }

  /** With the scale as written: 12.50 has the scale 2. Many APIs quote amounts, so that no parser rounds them. */
  decimal(): Decimal {
    const { json } = unquoted(this);
    if (!(json instanceof JsonNumber)) return this.expected("a number like 1234.50");
    const [, whole, fraction = "", exponent = "0"] = /^(-?\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(json.source)!;
    const scale = fraction.length - Number(exponent);
    if (scale !== (scale | 0)) this.fail("has an exponent of more than 32 bits");
    return { unscaled: BigInt(`${whole}${fraction}`), scale };
  }
}

/** The number that a string spells; otherwise `input`. */
export function unquoted(input: JsonInput): JsonInput {
  const { json, path } = input;
  return typeof json === "string" && QUOTED_NUMBER.test(json) ? new JsonInput(new JsonNumber(json), path) : input;
}

/** Decodes the standard or the URL-safe alphabet, with or without padding. Null for any other text. */
export function anyBase64(text: string): Buffer | null {
  const bytes = Buffer.from(text, "base64");
  const [given, padded] = [text.replaceAll("-", "+").replaceAll("_", "/"), bytes.toString("base64")];
  return given === padded || given === padded.replaceAll("=", "") ? bytes : null;
}

/** The unscaled value at another scale. Null if it would be rounded, or have too many digits. */
export function rescaled(decimal: Decimal, scale: number): bigint | null {
  const shift = scale - decimal.scale;
  if (Math.abs(shift) > DIGITS_MAX) return null;
  const factor = 10n ** BigInt(Math.abs(shift));
  if (shift >= 0) return decimal.unscaled * factor;
  return decimal.unscaled % factor === 0n ? decimal.unscaled / factor : null;
}

/** Big-endian, in the fewest bytes. */
export function twosComplement(value: bigint): Buffer {
  const magnitudeBits = (value < 0n ? ~value : value).toString(2).length;
  const sizeBytes = Math.floor(magnitudeBits / 8) + 1;
  const hex = BigInt.asUintN(8 * sizeBytes, value).toString(16);
  return Buffer.from(hex.padStart(2 * sizeBytes, "0"), "hex");
}

/** Parses RFC 3339 into units of 10^-`digits` seconds since 1970. Null if it is invalid or would be rounded. */
export function ticksOf(text: string, { digits, hasZone }: { digits: number; hasZone: boolean }): bigint | null {
  const [, dateTime, fraction = "", zone] = DATE_TIME.exec(text) ?? [];
  if (dateTime === undefined || hasZone !== (zone !== undefined)) return null;
  const epochMs = Date.parse(dateTime + (zone ?? "Z"));
  // Date.parse accepts February 30.
  if (Number.isNaN(epochMs) || dateTimeText(BigInt(Date.parse(`${dateTime}Z`) / 1000), 0) !== dateTime) return null;
  const nanos = BigInt(epochMs) * 1_000_000n + BigInt(fraction.padEnd(9, "0"));
  return rescaled({ unscaled: nanos, scale: 9 }, digits);
}

/** Reports an accepted value that consumers may fail to read, or may read as another value than the user meant. */
export type Warn = (input: JsonInput, problem: string) => void;

export interface EncodeOptions {
  /** The Protobuf message. */
  readonly message: string | null;
  /** Avro input is in the JSON encoding of Avro's specification. */
  readonly isAvroJson: boolean;
  /** With `isAvroJson`: rejects a string that its author may have meant as something else than its bytes. */
  readonly rejectsAmbiguousBytes?: boolean;
  readonly warn: Warn;
}

/** Returns the bytes that follow the schema id. @throws TidemarkError BAD_INPUT */
export type Encode = (input: JsonInput, options: EncodeOptions) => Buffer;
