import { checkDepth, reject } from "./limits.ts";

/* JSON as schemas need it: `JSON.parse` rounds large numbers, reorders numeric keys, and has no limit of depth. */

/** A number as its author wrote it. */
export class JsonNumber {
  readonly source: string;

  constructor(source: string) {
    this.source = source;
  }

  /** The nearest double. */
  get value(): number {
    return Number(this.source);
  }

  /** Written without a fraction or an exponent. */
  get isIntegerLiteral(): boolean {
    return !/[.e]/i.test(this.source);
  }

  /** Equal for equal numbers, such as 10, 10.0 and 1e1, however many digits they have. */
  get normalized(): string {
    const [, sign, whole, fraction = "", exponent = "0"] = /^(-?)(\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(this.source)!;
    const digits = `${whole}${fraction}`.replace(/^0+/, "");
    let end = digits.length;
    while (digits[end - 1] === "0") end--;
    if (end === 0) return "0";
    const power = BigInt(exponent) + BigInt(digits.length - end - fraction.length);
    return `${sign}${digits.slice(0, end)}${power === 0n ? "" : `e${power}`}`;
  }
}

export type JsonObject = ReadonlyMap<string, JsonValue>;
export type JsonValue = null | boolean | string | JsonNumber | readonly JsonValue[] | JsonObject;

export const isJsonObject = (value: JsonValue | undefined): value is JsonObject => value instanceof Map;
export const isJsonArray = (value: JsonValue | undefined): value is readonly JsonValue[] => Array.isArray(value);

export interface JsonOptions {
  /** Accepts comments in both of Java's styles. */
  readonly allowsComments?: boolean;
  /** The JSON levels that count as one level of the depth limit. Default: 1. */
  readonly levelsPerDepth?: number;
}

/** Skips a byte order mark. The last value of a repeated key applies. @throws TidemarkError BAD_INPUT */
export function parseJsonText(text: string, options: JsonOptions = {}): JsonValue {
  return new JsonParser(text, options).document();
}

/** Without white space; keys and numbers stay as they were written. */
export function printJson(value: JsonValue): string {
  if (value instanceof JsonNumber) return value.source;
  if (isJsonArray(value)) return `[${value.map(printJson).join(",")}]`;
  if (!isJsonObject(value)) return JSON.stringify(value);
  return `{${Array.from(value, ([key, member]) => `${JSON.stringify(key)}:${printJson(member)}`).join(",")}}`;
}

/** Equal for equal values: keys are sorted, and numbers normalized. */
export function normalizedJson(value: JsonValue): string {
  if (value instanceof JsonNumber) return value.normalized;
  if (isJsonArray(value)) return `[${value.map(normalizedJson).join(",")}]`;
  if (!isJsonObject(value)) return JSON.stringify(value);
  const keys = [...value.keys()].sort();
  return `{${keys.map((key) => `${JSON.stringify(key)}:${normalizedJson(value.get(key)!)}`).join(",")}}`;
}

const SPACE = /[ \t\r\n]*/y;
const COMMENT = /\/\/[^\r\n]*|\/\*[^]*?\*\//y;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const LITERAL = /true|false|null/y;
/** Arithmetic on a number's digits takes more than linear time. */
const NUMBER_LENGTH_MAX = 1000;

class JsonParser {
  readonly #text: string;
  readonly #options: JsonOptions;
  #at = 0;

  constructor(text: string, options: JsonOptions) {
    this.#text = text.replace(/^\uFEFF/, "");
    this.#options = options;
  }

  document(): JsonValue {
    const value = this.#value(0);
    return this.#peek() === undefined ? value : this.#fail("the end of the text");
  }

  #value(level: number): JsonValue {
    const first = this.#peek();
    if (first === '"') return this.#string();
    if (first === "[" || first === "{") {
      checkDepth((level + 1) / (this.#options.levelsPerDepth ?? 1));
      this.#at++;
      return first === "[" ? this.#array(level + 1) : this.#object(level + 1);
    }
    const number = this.#match(NUMBER);
    if (number === null) return JSON.parse(this.#match(LITERAL) ?? this.#fail("a value")) as boolean | null;
    if (number.length > NUMBER_LENGTH_MAX) reject(`a number is longer than ${NUMBER_LENGTH_MAX} characters`);
    return new JsonNumber(number);
  }

  #array(level: number): JsonValue {
    const items: JsonValue[] = [];
    if (this.#skip("]")) return items;
    do items.push(this.#value(level));
    while (this.#skip(","));
    return this.#skip("]") ? items : this.#fail("a comma or ]");
  }

  #object(level: number): JsonValue {
    const members = new Map<string, JsonValue>();
    if (this.#skip("}")) return members;
    do {
      const key = this.#peek() === '"' ? this.#string() : this.#fail("a key in double quotes");
      members.set(key, this.#skip(":") ? this.#value(level) : this.#fail("a colon"));
    } while (this.#skip(","));
    return this.#skip("}") ? members : this.#fail("a comma or }");
  }

  #string(): string {
    const text = this.#text;
    let end = this.#at + 1;
    while (end < text.length && text[end] !== '"') end += text[end] === "\\" ? 2 : 1;
    try {
      const value = JSON.parse(text.slice(this.#at, end + 1)) as string;
      this.#at = end + 1;
      return value;
    } catch {
      return this.#fail("a string with a closing quote, valid escapes and no control characters");
    }
  }

  /** The first character of the next token. */
  #peek(): string | undefined {
    const next = this.#text[this.#at];
    if (next !== undefined && next > " " && next !== "/") return next;
    do this.#match(SPACE);
    while (this.#options.allowsComments && this.#text[this.#at] === "/" && this.#match(COMMENT) !== null);
    return this.#text[this.#at];
  }

  #skip(character: string): boolean {
    const isNext = this.#peek() === character;
    if (isNext) this.#at++;
    return isNext;
  }

  #match(pattern: RegExp): string | null {
    const start = this.#at;
    pattern.lastIndex = start;
    if (!pattern.test(this.#text)) return null;
    this.#at = pattern.lastIndex;
    return this.#text.slice(start, this.#at);
  }

  #fail(expected: string): never {
    const lines = this.#text.slice(0, this.#at).split("\n");
    const position = `line ${lines.length}, column ${lines.at(-1)!.length + 1}`;
    return reject(`it is not valid JSON: expected ${expected} at ${position}`);
  }
}
