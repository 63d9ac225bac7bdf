import { createRequire } from "node:module";
import type * as DotProperties from "dot-properties";
import { TidemarkError } from "../base/errors.ts";

/** Java rejects such an escape. The library drops its backslash, and would read C:\users as C:users. */
const MALFORMED_ESCAPE = /(?<!\\)(?:\\\\)*\\u(?![0-9a-fA-F]{4})/;
/** An escaped backslash, or the continuation of a line. */
const CONTINUATION = /(\\\\)|\\(?:\n[ \t\f]*|$)/g;

/**
 * The settings in a properties file of Java (java.util.Properties). If a name is repeated, the last value applies.
 * @throws TidemarkError BAD_INPUT
 */
export function propertiesIn(text: string): Map<string, string> {
  // Most commands read no properties file, so the library is loaded at the first call.
  const { Pair, parseLines } = createRequire(import.meta.url)("dot-properties") as typeof DotProperties;
  // Java continues a line after each kind of line ending, but the library only after a line feed.
  const source = text.replace(/\r\n?/g, "\n");
  const pairsIn = (lines: string): DotProperties.Pair[] => parseLines(lines, true).filter((one) => one instanceof Pair);
  const settings = new Map<string, string>();
  for (const { range } of pairsIn(source)) {
    const [start, , , end] = range!;
    // Java joins continued lines before it reads escapes, so an escape may be split across lines.
    const joined = source.slice(start, end).replace(CONTINUATION, "$1");
    for (const { key, value } of pairsIn(joined)) {
      if (MALFORMED_ESCAPE.test(joined)) {
        const line = source.slice(0, end).split("\n").length;
        throw new TidemarkError("BAD_INPUT", `line ${line} has a malformed \\uXXXX escape; write a backslash as \\\\`);
      }
      settings.set(key, value);
    }
  }
  return settings;
}
