import { checkedName, reject } from "#schemas/limits.ts";

const WORD = /^\w+$/;

/** The tokens of a .proto file: words (names and numbers), strings with their quotes, and single symbols. */
export class Tokens {
  readonly #text: string;
  readonly #pattern = /\s+|\/\/.*|\/\*[^]*?\*\/|(\w+|"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*'|(?!\/\*)[^"'])/y;
  #at = 0;
  #next = "";
  #recorded: string | null = null;

  constructor(text: string) {
    this.#text = text;
    this.#advance();
  }

  /** Empty at the end of the file. */
  get next(): string {
    return this.#next;
  }

  take(): string {
    const token = this.#next;
    if (token === "") reject("it ends in the middle of a definition");
    if (this.#recorded !== null && !/^["']/.test(token)) this.#recorded += token;
    this.#advance();
    return token;
  }

  /** Whether the sticky `pattern` matches the text after the next token. */
  isFollowedBy(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at;
    return pattern.test(this.#text);
  }

  /** Takes the next token if it is `token`. */
  accept(token: string): boolean {
    if (this.#next !== token) return false;
    this.#advance();
    return true;
  }

  expect(token: string): void {
    if (!this.accept(token)) this.fail(`expected ${token}`);
  }

  word(): string {
    return WORD.test(this.#next) ? checkedName(this.take()) : this.fail("expected a name");
  }

  /** A name with dots, which may also start with one. */
  dottedName(): string {
    let name = (this.accept(".") ? "." : "") + this.word();
    while (this.accept(".")) name = checkedName(`${name}.${this.word()}`);
    return name;
  }

  integer(): number {
    const sign = this.accept("-") ? -1 : 1;
    const value = Number(this.#next.replace(/^0(?=\d)/, "0o"));
    if (!WORD.test(this.#next) || !Number.isSafeInteger(value)) this.fail("expected an integer");
    this.take();
    return sign * value;
  }

  /** Skips up to a semicolon or to the end of a block in braces, whichever ends the statement. */
  skipStatement(): void {
    while (!this.accept(";")) {
      if (this.#next === "{") return this.#skipNested("{", "}");
      if (this.#next === "[") this.skipOptions();
      else this.take();
    }
  }

  /** Skips the options of a field or an enum value, if it has any. */
  skipOptions(): void {
    if (this.#next === "[") this.#skipNested("[", "]");
  }

  /** The tokens that `skip` skips, without strings and white space. */
  skipped(skip: "skipStatement" | "skipOptions"): string {
    this.#recorded = "";
    this[skip]();
    const text = this.#recorded;
    this.#recorded = null;
    return text;
  }

  fail(problem: string): never {
    let line = 1;
    for (let at = 0; at < this.#at; at++) if (this.#text[at] === "\n") line++;
    return reject(`line ${line}: ${problem}`);
  }

  #skipNested(open: "{" | "[", close: "}" | "]"): void {
    let depth = 0;
    do {
      const token = this.take();
      if (token === open) depth++;
      else if (token === close) depth--;
    } while (depth > 0);
  }

  #advance(): void {
    let token: string | undefined;
    while (token === undefined && this.#at < this.#text.length) {
      token = (this.#pattern.exec(this.#text) ?? this.fail("a string or a comment does not end"))[1];
      this.#at = this.#pattern.lastIndex;
    }
    this.#next = token ?? "";
  }
}
