import { parseExact } from "./produce/exact-json.ts";

/*
 * JSON.parse cannot be interrupted, and four megabytes of `{},` become a hundred megabytes of objects. So a large array
 * or object is cut at its commas into pieces, and JSON.parse reads (and validates) one piece at a time. All generators
 * here are steps for `TimeSlices.run`, and throw SyntaxError.
 */

/** JSON.parse gets at most about twice this many characters of an array or object at once. */
export const PIECE_LENGTH = 16 * 1024;
/** Each level of large containers is scanned again. Containers within one piece do not count. */
const LARGE_DEPTH_MAX = 64;
const STEP_LENGTH = 256 * 1024;
/** An object with more fields is not a record, so its other fields need not be read. */
const FIELDS_MAX = 64;

const [QUOTE, BACKSLASH, COMMA, COLON] = [0x22, 0x5c, 0x2c, 0x3a];
const [ARRAY_START, ARRAY_END, OBJECT_START, OBJECT_END] = [0x5b, 0x5d, 0x7b, 0x7d];

/** Consecutive members of a container: parsed, as an array or object of their own, or a single large one. */
type Piece =
  | { readonly kind: "parsed"; readonly members: object }
  | { readonly kind: "large"; readonly key: string; readonly value: LargeJson };

/** A value as compact JSON. */
export class SerializedJson {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** An array or object that is not parsed yet. */
export class LargeJson {
  readonly isArray: boolean;
  /** From its opening to its closing bracket. */
  readonly text: string;
  readonly #depth: number;

  /** Parses `text` as `parseExact` does, unless it is a large array or object. */
  static parse(text: string, depth = 0): unknown {
    if (text.length <= PIECE_LENGTH) return parseExact(text);
    const trimmed = withoutSpace(text);
    const first = trimmed.charCodeAt(0);
    return first === ARRAY_START || first === OBJECT_START ? new LargeJson(trimmed, depth) : parseExact(trimmed);
  }

  private constructor(text: string, depth: number) {
    this.isArray = text.charCodeAt(0) === ARRAY_START;
    this.text = text;
    this.#depth = depth;
    if (!text.endsWith(this.isArray ? "]" : "}")) throw new SyntaxError("an array or object is not closed");
    if (depth > LARGE_DEPTH_MAX) throw new SyntaxError(`large values are nested more than ${LARGE_DEPTH_MAX} deep`);
  }

  /** The members in their order. Null stands between steps. */
  *pieces(): Generator<Piece | null> {
    const text = this.text;
    const end = text.length - 1;
    const scan = new MemberScan(text);
    let from = 1;
    for (let start = 1; start <= end; start = scan.at + 1) {
      scan.begin(start);
      while (!scan.advance()) yield null;
      if (scan.at - start > PIECE_LENGTH && !(start === 1 && scan.at === end && isBlank(text.slice(1, end)))) {
        if (from < start) yield this.#parsed(from, start - 1);
        yield this.#single(start, scan);
      } else if (scan.at - from > PIECE_LENGTH || scan.at === end) yield this.#parsed(from, scan.at);
      else continue;
      from = scan.at + 1;
    }
  }

  /** The text that `JSON.stringify` gives, except that the keys of different pieces are not merged or reordered. */
  *serialize(): Generator<void, string> {
    const parts: string[] = [];
    for (const piece of this.pieces()) {
      if (piece?.kind === "parsed") parts.push(stringify(piece.members).slice(1, -1));
      else if (piece !== null) {
        const value = yield* piece.value.serialize();
        parts.push(this.isArray ? value : `${JSON.stringify(piece.key)}:${value}`);
      }
      yield;
    }
    return this.isArray ? `[${parts.join(",")}]` : `{${parts.join(",")}}`;
  }

  *validate(): Generator<void, void> {
    for (const piece of this.pieces()) {
      if (piece?.kind === "large") yield* piece.value.validate();
      yield;
    }
  }

  /**
   * The fields of an object; an empty array for an array. A large array named `listName` stays a LargeJson, and other
   * large values become SerializedJson.
   */
  *fields(listName: string): Generator<void, object> {
    if (this.isArray) return [];
    const fields: Record<string, unknown> = Object.create(null) as Record<string, unknown>;
    for (const piece of this.pieces()) {
      if (piece?.kind === "parsed") Object.assign(fields, piece.members);
      else if (piece !== null) {
        const { key, value } = piece;
        // A repeated key replaces an earlier value, which must be valid all the same.
        const earlier = fields[key];
        if (earlier instanceof LargeJson) yield* earlier.validate();
        fields[key] = key === listName && value.isArray ? value : new SerializedJson(yield* value.serialize());
      }
      if (Object.keys(fields).length > FIELDS_MAX) break;
      yield;
    }
    return fields;
  }

  /** The elements of an array, some at a time. A large element comes as its `fields`. */
  *elements(): Generator<readonly unknown[]> {
    for (const piece of this.pieces()) {
      if (piece?.kind !== "large") {
        yield (piece?.members ?? []) as unknown[];
        continue;
      }
      const steps = piece.value.fields("");
      for (let step = steps.next(); ; step = steps.next()) {
        yield step.done === true ? [step.value] : [];
        if (step.done === true) break;
      }
    }
  }

  #parsed(from: number, to: number): Piece {
    const members = this.text.slice(from, to);
    // Between two commas JSON requires a member, but a piece without one would parse.
    const isWhole = from === 1 && to === this.text.length - 1;
    if (!isWhole && isBlank(members)) throw new SyntaxError("a comma is not followed by a value");
    return { kind: "parsed", members: parseExact(this.isArray ? `[${members}]` : `{${members}}`) as object };
  }

  #single(start: number, { at, colonAt }: MemberScan): Piece {
    const text = this.text;
    const keyText = this.isArray ? '""' : withoutSpace(text.slice(start, Math.max(start, colonAt)));
    if (!keyText.startsWith('"')) throw new SyntaxError("an object member has no name");
    const key = JSON.parse(keyText) as string;
    const value = LargeJson.parse(text.slice(this.isArray ? start : colonAt + 1, at), this.#depth + 1);
    if (value instanceof LargeJson) return { kind: "large", key, value };
    return { kind: "parsed", members: this.isArray ? [value] : { [key]: value } };
  }
}

/** Finds where a member of a container ends. It only follows strings and brackets; JSON.parse checks the rest. */
class MemberScan {
  readonly #text: string;
  /** After `advance` has returned true: the comma behind the member, or the container's closing bracket. */
  at = 0;
  /** The colon behind the member's name; −1 without one. */
  colonAt = -1;
  #depth = 0;
  #isInString = false;

  constructor(text: string) {
    this.#text = text;
  }

  begin(start: number): void {
    this.at = start;
    this.colonAt = -1;
  }

  /** False when one step did not reach the member's end. */
  advance(): boolean {
    const text = this.#text;
    const end = text.length - 1;
    const stepEnd = Math.min(end, this.at + STEP_LENGTH);
    let at = this.at;
    for (; at < stepEnd; at++) {
      const code = text.charCodeAt(at);
      if (this.#isInString) {
        if (code === BACKSLASH) at++;
        else if (code === QUOTE) this.#isInString = false;
      } else if (code === QUOTE) this.#isInString = true;
      else if (code === ARRAY_START || code === OBJECT_START) this.#depth++;
      else if (code === ARRAY_END || code === OBJECT_END) this.#depth--;
      else if (this.#depth === 0 && code === COMMA) break;
      else if (this.#depth === 0 && code === COLON && this.colonAt < 0) this.colonAt = at;
    }
    this.at = Math.min(at, end);
    return at < stepEnd || at >= end;
  }
}

/** `JSON.stringify`, which can overflow the stack for a value that `JSON.parse` has accepted. */
export function stringify(value: unknown): string {
  try {
    return JSON.stringify(value);
  } catch (cause) {
    throw new SyntaxError("values are nested too deeply", { cause });
  }
}

const isSpace = (code: number): boolean => code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09;
const isBlank = (text: string): boolean => withoutSpace(text) === "";

/** `trim` would also remove characters that are not white space in JSON. */
function withoutSpace(text: string): string {
  let [from, to] = [0, text.length];
  while (from < to && isSpace(text.charCodeAt(from))) from++;
  while (to > from && isSpace(text.charCodeAt(to - 1))) to--;
  return text.slice(from, to);
}

/** Whether the error says that a text is not JSON, in any realm. */
export const isSyntaxError = (error: unknown): error is Error => Error.isError(error) && error.name === "SyntaxError";
