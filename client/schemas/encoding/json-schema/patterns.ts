import { excerpt } from "#schemas/avro/model.ts";
import { reject } from "#schemas/limits.ts";

const LEADING_FLAGS = /^(\^?)\(\?([ims]+)\)/;
/** An escape, a character class, or the start of a named group in Python's syntax. */
const TOKEN = /\\[^]|\[(?:\\[^]|[^\\\]])*\]|\(\?P</g;
/** An escape for a set of characters with its adjacent hyphens, or any other escape. */
const CLASS_TOKEN = /-?\\(?:[dsw]|p\{[^}]*\})-?|\\[^]/gi;
const FOREIGN_TOKENS = new Map([
  ["\\A", "(?<![^])"],
  ["\\z", "(?![^])"],
  ["\\Z", "(?=\\n?(?![^]))"],
  ["(?P<", "(?<"],
]);

/** Accepts JavaScript's syntax, and the common forms of Java and Python that have an equivalent in it. */
export function compilePattern(pattern: string): RegExp {
  const flags = LEADING_FLAGS.exec(pattern)?.[2] ?? "";
  const source = pattern.replace(LEADING_FLAGS, "$1").replace(TOKEN, translated);
  // Only Unicode mode has `\p{…}`, and only the other mode allows a brace or a bracket without an escape.
  const modes = /\\p\{/i.test(source) ? ["u"] : ["u", ""];
  for (const mode of modes) {
    try {
      return new RegExp(source, flags + mode);
    } catch {
      // The next mode may accept it.
    }
  }
  return reject(`the schema has an unsupported pattern: ${excerpt(pattern)}`);
}

function translated(token: string): string {
  if (!token.startsWith("[")) return FOREIGN_TOKENS.get(token) ?? unicodeEscape(token);
  // Unicode mode reads the hyphen of `[\w-.]` as an invalid range.
  return token.replace(CLASS_TOKEN, (part) => (part.length > 2 ? part.replaceAll("-", "\\-") : unicodeEscape(part)));
}

/** Unicode mode rejects needless escapes such as `\_`. */
function unicodeEscape(escape: string): string {
  const isPunctuation = /^\\[ -/:-@[-`{-~]$/.test(escape);
  return isPunctuation ? `\\x${escape.charCodeAt(1).toString(16)}` : escape;
}
