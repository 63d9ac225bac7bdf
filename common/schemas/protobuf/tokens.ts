import { isTidemarkError } from "../../base/errors.ts";
import { checkedName, reject } from "../limits.ts";
import { IDENTIFIER } from "./descriptors.ts";
import { integerOf, unescaped } from "./literals.ts";

const SPACE = /\s+|\/\/[^\n]*|\/\*[^]*?\*\//;
const NUMBER = /\.?\d(?:[eE][+-]\d|[\w.])*/;
const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*'/;
const TOKEN = `${SPACE.source}|(${NUMBER.source}|\\w+|${STRING.source}|(?!/\\*)[^"'])`;
const NAME_CHARACTERS = /[\w.-]*/y;
/** Each skipped statement is read twice, and costs an exception. */
const SKIPPED_MAX = 10_000;
/** Skipped statements can contain each other. This limits how often the text is read again in total. */
const REREADS_MAX = 2;

export function positionIn(text: string, offset: number): string {
  let [line, lineStart] = [1, 0];
  for (let end = text.indexOf("\n"); end !== -1 && end < offset; end = text.indexOf("\n", lineStart)) {
    line++;
    lineStart = end + 1;
  }
  return `line ${line}, column ${offset - lineStart + 1}`;
}

/** The tokens of a .proto file: names, numbers, strings with their quotes, and single symbols. */
export class Tokens {
  /** Empty at the end of the file. */
  next = "";
  /** The position of `next`. */
  offset = 0;
  /** Whether a literal is spelled as only Confluent prints it. */
  hasIrregularLiteral = false;
  readonly #text: string;
  readonly #isLenient: boolean;
  readonly #pattern = new RegExp(TOKEN, "y");
  #skipped = 0;
  #rereadLength = 0;
  #isSkippable = false;

  constructor(text: string, { isLenient }: { isLenient: boolean }) {
    this.#text = text;
    this.#isLenient = isLenient;
    this.#readFrom(0);
  }

  get isAtString(): boolean {
    return this.next[0] === '"' || this.next[0] === "'";
  }

  /** The token after `next`. */
  peek(): string {
    const { offset } = this;
    this.take();
    const token = this.next;
    this.#readFrom(offset);
    return token;
  }

  take(): string {
    const token = this.next;
    if (token === "") this.fail("the file ends in the middle of a definition");
    this.#readFrom(this.offset + token.length);
    return token;
  }

  /** Takes the next token if it is `token`. */
  accept(token: string): boolean {
    if (this.next !== token) return false;
    this.take();
    return true;
  }

  expect(token: string): void {
    if (!this.accept(token)) this.failExpecting(`"${token}"`);
  }

  /** A lenient parser accepts a missing semicolon. */
  endStatement(): void {
    if (!this.accept(";") && !this.#isLenient) this.failExpecting('";"');
  }

  word(): string {
    if (!IDENTIFIER.test(this.next) && !(this.#isLenient && /^\w+$/.test(this.next))) this.failExpecting("a name");
    return checkedName(this.take());
  }

  /** A name with dots, which may also start with one. */
  dottedName(): string {
    let name = (this.accept(".") ? "." : "") + this.word();
    while (this.accept(".")) name = checkedName(`${name}.${this.word()}`);
    return name;
  }

  /** A package or a type. Kafka Connect derives packages from topic names, such as `my-db.2024.orders`. */
  qualifiedName(): string {
    const name = checkedName(this.#nameCharacters());
    const end = this.offset + name.length;
    if (!/-.|^\d|\.[\d.;]/s.test(this.#text.slice(this.offset, end + 1))) return this.dottedName();
    this.#readFrom(end);
    return name;
  }

  int32(): number {
    const sign = this.accept("-") ? -1n : 1n;
    const value = sign * (integerOf(this.next) ?? this.failExpecting("an integer"));
    if (value !== BigInt.asIntN(32, value)) this.complain("the number must fit into 32 bits");
    this.take();
    return Number(value);
  }

  /** Adjacent strings are joined. */
  bytes(): Buffer {
    if (!this.isAtString) this.failExpecting("a string");
    const parts: Buffer[] = [];
    while (this.isAtString) {
      this.hasIrregularLiteral ||= this.next.includes("\0");
      const content = this.next.slice(1, -1).replaceAll("\0", "\\000");
      parts.push(unescaped(content) ?? this.fail("the string has a line break or an invalid escape"));
      this.take();
    }
    return Buffer.concat(parts);
  }

  /** Confluent prints the default of a bytes field without quotes. */
  bytesDefault(): Buffer {
    const unquoted = this.#nameCharacters();
    if (unquoted === "") return this.bytes();
    this.hasIrregularLiteral = true;
    this.#readFrom(this.offset + unquoted.length);
    return Buffer.from(unquoted);
  }

  fail(problem: string, offset = this.offset): never {
    // Counting lines for each skipped statement would take quadratic time.
    return reject(this.#isSkippable ? problem : `${positionIn(this.#text, offset)}: ${problem}`);
  }

  failExpecting(expected: string): never {
    const found = this.next === "" ? "the end of the file" : JSON.stringify(this.next.slice(0, 40));
    return this.fail(`expected ${expected}, but found ${found}`);
  }

  /** Reports an error that does not prevent decoding. A lenient parser ignores it. */
  complain(problem: string, offset = this.offset): void {
    if (!this.#isLenient) this.fail(problem, offset);
  }

  /** Runs `parse`. If that fails, a lenient parser skips the statement, or everything up to one of `ends`. */
  skippable(parse: () => void, ends?: readonly string[]): void {
    if (!this.#isLenient) return parse();
    const [offset, wasSkippable] = [this.offset, this.#isSkippable];
    this.#isSkippable = true;
    try {
      parse();
    } catch (error) {
      if (!isTidemarkError(error) || ++this.#skipped > SKIPPED_MAX) throw error;
      this.#rereadLength += this.offset - offset;
      if (this.#rereadLength > REREADS_MAX * this.#text.length) throw error;
      this.#readFrom(offset);
      for (let depth = 0; depth > 0 || ends?.includes(this.next) !== true;) {
        const token = this.take();
        if (token === "{" || token === "[") depth++;
        else if (token === "}" || token === "]") depth--;
        if (ends === undefined && depth <= 0 && (token === ";" || token === "}")) return;
      }
    } finally {
      this.#isSkippable = wasSkippable;
    }
  }

  #nameCharacters(): string {
    NAME_CHARACTERS.lastIndex = this.offset;
    return NAME_CHARACTERS.exec(this.#text)![0];
  }

  #readFrom(start: number): void {
    for (this.offset = start; this.offset < this.#text.length; this.offset = this.#pattern.lastIndex) {
      this.#pattern.lastIndex = this.offset;
      const [skipped, token] = this.#pattern.exec(this.#text) ?? this.fail("a string or a comment does not end");
      if (token !== undefined) return void (this.next = token);
      if (skipped.startsWith("/*") && skipped.includes("/*", 2)) this.complain("comments must not be nested");
      if (skipped[0] !== "/" && /[^ \t-\r]/.test(skipped)) this.complain("white space must be ASCII");
    }
    this.next = "";
  }
}
