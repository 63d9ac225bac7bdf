import { TidemarkError } from "../base/errors.ts";

/*
 * Properties files of Java (java.util.Properties). Kafka's tools read them with `--command-config`, as ISO 8859-1.
 */

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", f: "\f" };

/** In printable ASCII, which reads the same in every encoding. */
const escaped = (value: string): string =>
  value
    .replaceAll("\\", "\\\\")
    .replace(/[^ -~\n]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`)
    // Java drops spaces at the start of a line.
    .replace(/^ /gm, "\\ ")
    // Each line of a certificate becomes a line of the file.
    .replace(/\n(.?)/gs, (_, next: string) => (next === "" ? "\\n" : next === "\n" ? "\\n\\n" : `\\n\\\n${next}`));

/** A file with these settings, in the given order. */
export const propertiesText = (settings: Readonly<Record<string, string>>): string =>
  Object.entries(settings)
    .map(([name, value]) => `${name}=${escaped(value)}\n`)
    .join("");

function unescaped(text: string, lineNumber: number): string {
  return text.replace(/\\(?:u([0-9a-fA-F]{4})|(.)|$)/gs, (_, code: string | undefined, letter = "") => {
    if (code !== undefined) return String.fromCharCode(Number.parseInt(code, 16));
    if (letter !== "u") return ESCAPES[letter] ?? letter;
    throw new TidemarkError(
      "BAD_INPUT",
      `line ${lineNumber} has a malformed \\uXXXX escape; write a backslash as \\\\`,
    );
  });
}

/** Joins lines: one that ends with an odd number of backslashes continues on the next. */
function* logicalLines(text: string): Generator<[line: string, lineNumber: number]> {
  let begun = "";
  let lineNumber = 0;
  for (const line of text.split(/\r\n|\n|\r/)) {
    lineNumber++;
    const part = line.replace(/^[ \t\f]+/, "");
    if (begun === "" && /^[#!]|^$/.test(part)) continue;
    const [backslashes = ""] = /(?<!\\)\\+$/.exec(part) ?? [];
    if (backslashes.length % 2 === 1) begun += part.slice(0, -1);
    else {
      yield [begun + part, lineNumber];
      begun = "";
    }
  }
  if (begun !== "") yield [begun, lineNumber];
}

/** Settings by name. If a name is there twice, the last one counts. @throws TidemarkError BAD_INPUT */
export function propertiesIn(text: string): Map<string, string> {
  const settings = new Map<string, string>();
  for (const [line, lineNumber] of logicalLines(text)) {
    const [, name = "", value = ""] = /^((?:\\.|[^\\=: \t\f])*)[ \t\f]*[=:]?[ \t\f]*(.*)$/s.exec(line) ?? [];
    settings.set(unescaped(name, lineNumber), unescaped(value, lineNumber));
  }
  return settings;
}
