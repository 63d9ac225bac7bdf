import { createRequire } from "node:module";
import type * as DotProperties from "dot-properties";
import { TidemarkError } from "../base/errors.ts";

/** Java rejects such an escape. The library drops its backslash, and would read C:\users as C:users. */
const MALFORMED_ESCAPE = /(?<!\\)(?:\\\\)*\\u(?![0-9a-fA-F]{4})/;

/**
 * The settings in a properties file of Java (java.util.Properties). If a name is repeated, the last value applies.
 * @throws TidemarkError BAD_INPUT
 */
export function propertiesIn(text: string): Map<string, string> {
  // Most commands read no properties file, so the library is loaded at the first call.
  const { Pair, parseLines } = createRequire(import.meta.url)("dot-properties") as typeof DotProperties;
  // Java continues a line after each kind of line ending, but the library only after a line feed.
  const source = text.replace(/\r\n?/g, "\n");
  const pairs = parseLines(source, true).filter((line) => line instanceof Pair);
  for (const { range } of pairs) {
    const [start, , , end] = range!;
    const at = source.slice(start, end).search(MALFORMED_ESCAPE);
    if (at < 0) continue;
    const line = source.slice(0, start + at).split("\n").length;
    throw new TidemarkError("BAD_INPUT", `line ${line} has a malformed \\uXXXX escape; write a backslash as \\\\`);
  }
  return new Map(pairs.map(({ key, value }) => [key, value]));
}
