import { TidemarkError } from "./errors.ts";

export function invalid(why: string): never {
  throw new TidemarkError("BAD_INPUT", why);
}

export const unsupported = (what: string): never => invalid(`${what} is not supported`);

/** One character in the syntax of `RegExp` with the flag `v`, inside or outside a class. */
export const literal = (codePoint: number): string => `\\u{${codePoint.toString(16)}}`;

/** `\Q…\E` as escapes of single characters, so that the parser needs no mode for it. */
const unquoted = (pattern: string): string =>
  pattern.replace(/\\Q(.*?)(?:\\E|$)|\\./gsu, (whole, quoted: string | undefined) =>
    quoted === undefined ? whole : Array.from(quoted, (one) => `\\x{${one.codePointAt(0)!.toString(16)}}`).join(""),
  );

const CONTROLS: Readonly<Record<string, number>> = { t: 9, n: 10, f: 12, r: 13, a: 7, e: 27 };
const CODE_POINT_MAX = 0x10_ffff;

/** A cursor in a pattern of java.util.regex. */
export class PatternReader {
  #rest: string;

  constructor(pattern: string) {
    this.#rest = unquoted(pattern);
  }

  get isAtEnd(): boolean {
    return this.#rest === "";
  }

  /** @param token  starts with `^`. */
  sees(token: RegExp): boolean {
    return token.test(this.#rest);
  }

  /** Consumes the token if it is next. @param token  starts with `^`. */
  take(token: RegExp): RegExpExecArray | null {
    const found = token.exec(this.#rest);
    if (found !== null) this.#rest = this.#rest.slice(found[0].length);
    return found;
  }

  /** Consumes one character or its escape. @returns its code point. */
  character(): number {
    if (this.take(/^\\/) === null) return this.#codePoint();
    const control = this.take(/^[tnfrae]/);
    if (control !== null) return CONTROLS[control[0]]!;
    const octal = this.take(/^0([0-3][0-7]{2}|[0-7]{1,2})/);
    if (octal !== null) return Number.parseInt(octal[1]!, 8);
    const pair = this.take(/^u([dD][89abAB][\da-fA-F]{2})\\u([dD][c-fC-F][\da-fA-F]{2})/);
    if (pair !== null) return String.fromCharCode(hex(pair[1]), hex(pair[2])).codePointAt(0)!;
    const number = this.take(/^(?:x([\da-fA-F]{2})|x\{([\da-fA-F]+)\}|u([\da-fA-F]{4}))/);
    if (number !== null) {
      const codePoint = hex(number[1] ?? number[2] ?? number[3]);
      return codePoint <= CODE_POINT_MAX ? codePoint : invalid(`\\${number[0]} is not a character`);
    }
    if (this.take(/^c/) !== null) return this.#codePoint() ^ 64;
    const other = this.take(/^[a-zA-Z\d]/);
    return other === null ? this.#codePoint() : unsupported(`the escape \\${other[0]} at this position`);
  }

  #codePoint(): number {
    return this.take(/^./su)?.[0].codePointAt(0) ?? invalid("the pattern ends inside an escape or a character class");
  }
}

const hex = (digits = ""): number => Number.parseInt(digits, 16);
