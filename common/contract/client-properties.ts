/*
 * Properties files of Java (java.util.Properties). Kafka's tools read them with `--command-config`, as ISO 8859-1.
 */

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
