import type { Random } from "../random.ts";

/** The stored contents of a record. */
export interface RecordContents {
  readonly timestampMs: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly (readonly [name: Buffer, value: Buffer | null])[];
}

const NUMBERS = ["0", "-0", "7", "1.0", "12.50", "0.1", "1e3", "1E+2", "1e999", "0.0000001", "12345678901234567890"];
const NAMES = ['"a"', '"b"', '"1"', '"0"', '""', '"__proto__"', '"toJSON"', '"\\u0061"'];
const STRINGS = [
  ...NAMES,
  '"é😀\u2028"',
  '"\\/"',
  '"\\ud800"',
  '"\\uD83D\\uDE00"',
  '"a b\\n\\"\\\\"',
  '"[{"',
  '"null"',
];
const SCALARS = [...NUMBERS, ...STRINGS, "null", "true", "false"];
const SPACES = ["", "", "", " ", "\n", "\r\n", "\t"];
const TEXTS = [
  "",
  " ",
  "a",
  "b",
  "1",
  "__proto__",
  "\uFEFF{}",
  "\uFFFD",
  "a\r",
  "a\nb",
  "\0\x1b\x7f\x85",
  '"a\nb"',
  "{",
];
/** The HTTP API parses JSON in pieces above 16 KiB. */
const LARGE_LENGTH = 40_000;

/** Generates records for property tests, with the contents that a conversion to JSON and back is likely to change. */
export class ArbitraryRecords {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  next(): RecordContents {
    return {
      timestampMs: this.#pick([-1, 0, 1_700_000_000_000 + this.#below(1000)]),
      key: this.#nullOrBytes(),
      value: this.#nullOrBytes(),
      headers: this.#some(() => [this.#pick([this.#text, this.#binary])(), this.#nullOrBytes()] as const),
    };
  }

  /** Valid JSON. Half of the texts have no white space between tokens. */
  json(): string {
    const space = this.#below(2) === 0 ? () => "" : () => this.#pick(SPACES);
    const value = (depth: number): string => {
      const kind = depth === 0 ? "scalar" : this.#pick(["scalar", "array", "object"]);
      if (kind === "scalar") return `${space()}${this.#pick(SCALARS)}${space()}`;
      const member = (): string => `${kind === "object" ? `${this.#pick(NAMES)}${space()}:` : ""}${value(depth - 1)}`;
      let members = this.#some(member).join(",");
      if (depth > 1 && members !== "" && members.length < LARGE_LENGTH && this.#below(100) === 0) {
        members += `,${members}`.repeat(LARGE_LENGTH / members.length);
      }
      return kind === "array" ? `[${members}${space()}]` : `{${members}${space()}}`;
    };
    return value(3);
  }

  #nullOrBytes(): Buffer | null {
    const json = (): Buffer => Buffer.from(this.json());
    return this.#pick([() => null, this.#text, this.#binary, json, json, json])();
  }

  readonly #text = (): Buffer => Buffer.from(this.#pick(TEXTS));

  /** Often starts with a zero, as a schema id does. */
  readonly #binary = (): Buffer =>
    Buffer.from(Array.from({ length: this.#below(12) }, () => this.#pick([0, this.#below(256)])));

  #some<T>(create: () => T): T[] {
    return Array.from({ length: this.#below(4) }, create);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)]!;
  }

  #below(limit: number): number {
    return Math.floor(this.#random.next() * limit);
  }
}
