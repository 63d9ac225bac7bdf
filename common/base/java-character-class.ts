import { invalid, literal, type PatternReader, unsupported } from "./java-pattern-reader.ts";

/* Character classes of java.util.regex, as classes of `RegExp` with the flag `v`. */

export interface CaseMode {
  /** `(?i)`. In Java it applies to ASCII letters only. */
  readonly ignoresCase: boolean;
}

const SPACE = String.raw`\x20\t-\r`;
const PUNCTUATION = String.raw`\x21-\x2f\x3a-\x40\x5b-\x60\x7b-\x7e`;

const SHORTHANDS: Readonly<Record<string, string>> = {
  d: "0-9",
  w: "a-zA-Z0-9_",
  s: SPACE,
  h: String.raw`\x20\t\xa0\u1680\u180e\u2000-\u200a\u202f\u205f\u3000`,
  v: String.raw`\n-\r\x85\u2028\u2029`,
};

const POSIX: ReadonlyMap<string, string> = new Map([
  ["Lower", "a-z"],
  ["Upper", "A-Z"],
  ["Alpha", "a-zA-Z"],
  ["Digit", "0-9"],
  ["Alnum", "a-zA-Z0-9"],
  ["XDigit", "0-9a-fA-F"],
  ["Punct", PUNCTUATION],
  ["Graph", String.raw`\x21-\x7e`],
  ["Print", String.raw`\x20-\x7e`],
  ["Blank", String.raw`\x20\t`],
  ["Space", SPACE],
  ["Cntrl", String.raw`\x00-\x1f\x7f`],
  ["ASCII", String.raw`\x00-\x7f`],
]);

/** Unicode's binary properties, by Java's names in upper case. */
const BINARY: ReadonlyMap<string, string> = new Map([
  ["ALPHABETIC", "Alphabetic"],
  ["LETTER", "L"],
  ["DIGIT", "Nd"],
  ["PUNCTUATION", "P"],
  ["WHITESPACE", "White_Space"],
  ["WHITE_SPACE", "White_Space"],
]);

/** The characters from `first` to `last`, as the content of a class. */
export function range({ first, last }: { first: number; last: number }, { ignoresCase }: CaseMode): string {
  const own = first === last ? literal(first) : `${literal(first)}-${literal(last)}`;
  if (!ignoresCase) return own;
  const otherCases = [0x41, 0x61].map((letterA) => {
    const [from, to] = [Math.max(first, letterA), Math.min(last, letterA + 25)];
    return from > to ? "" : `${literal(from ^ 0x20)}-${literal(to ^ 0x20)}`;
  });
  return own + otherCases.join("");
}

/** Consumes a class such as `\d`, `\p{Alnum}` or `[^,]` if one is next. */
export function characterClass(reader: PatternReader, mode: CaseMode): string | null {
  if (reader.take(/^\[/) !== null) return bracketed(reader, mode);
  const [letter] = reader.take(/^\\([dwshvp])/i)?.slice(1) ?? [];
  if (letter === undefined) return null;
  const content = SHORTHANDS[letter.toLowerCase()] ?? property(reader, mode);
  return letter === letter.toLowerCase() ? `[${content}]` : `[^${content}]`;
}

function property(reader: PatternReader, { ignoresCase }: CaseMode): string {
  const [, long, short] = reader.take(/^(?:\{([^}]*)\}|(\w))/) ?? invalid(String.raw`\p must be followed by {name}`);
  const name = long ?? short ?? "";
  const posix = POSIX.get(ignoresCase && /^(Lower|Upper)$/.test(name) ? "Alpha" : name);
  if (posix !== undefined) return posix;
  const category = /^(?:Is|gc=|general_category=)?([LMNPSZC][a-z]?)$/.exec(name)?.[1];
  const script = /^(?:Is|sc=|script=)(\w+)$/.exec(name)?.[1];
  const binary = name.startsWith("Is") ? BINARY.get(name.slice(2).toUpperCase()) : undefined;
  const cased = ignoresCase && /^L[ult]$/.test(category ?? "") ? "LC" : category;
  const translated = `\\p{${cased ?? binary ?? `Script=${script}`}}`;
  try {
    return new RegExp(translated, "v").source;
  } catch {
    return unsupported(`the character class \\p{${name}}`);
  }
}

/** After its `[`. Negation applies to the whole class, as it does since Java 9. */
function bracketed(reader: PatternReader, mode: CaseMode): string {
  const negation = reader.take(/^\^/)?.[0] ?? "";
  const operands: string[] = [];
  do {
    // A `]` that comes first is a literal.
    if (reader.sees(operands.length === 0 ? /^&&/ : /^[&\]]/)) unsupported("&& without an operand on each side");
    const startsWithClass = operands.length > 0 && reader.sees(/^\[/);
    const members = [member(reader, mode)];
    while (!reader.sees(/^(?:\]|&&)/)) members.push(member(reader, mode));
    if (startsWithClass && members.length > 1) unsupported("a nested class followed by further characters after &&");
    operands.push(`[${members.join("")}]`);
  } while (reader.take(/^&&/) !== null);
  reader.take(/^\]/);
  return `[${negation}${operands.join("&&")}]`;
}

function member(reader: PatternReader, mode: CaseMode): string {
  // Java reads it as a vertical tab there, and as a class elsewhere.
  if (reader.sees(/^\\v-/)) unsupported(String.raw`\v before a hyphen`);
  const nested = characterClass(reader, mode);
  if (nested !== null) return nested;
  const first = reader.character();
  const last = reader.take(/^-(?![[\]])/) === null ? first : reader.character();
  return first <= last ? range({ first, last }, mode) : invalid("a character range ends before it starts");
}
