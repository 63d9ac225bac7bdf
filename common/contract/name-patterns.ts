/** Whether `name` is `pattern`, where each `*` stands for any text. Takes linear time for each `*`. */
export function matchesPattern(pattern: string, name: string): boolean {
  const [first = "", ...parts] = pattern.split("*");
  const last = parts.pop();
  if (last === undefined) return name === first;
  if (!name.startsWith(first)) return false;
  let position = first.length;
  for (const part of parts) {
    const found = name.indexOf(part, position);
    if (found < 0) return false;
    position = found + part.length;
  }
  return name.length - last.length >= position && name.endsWith(last);
}

export const isExclusion = (pattern: string): boolean => pattern.startsWith("!");

/** Omitted patterns select all names, and exclusions alone apply to all names. */
export const orAll = (patterns: readonly string[] = ["*"]): readonly string[] =>
  patterns.length > 0 && patterns.every(isExclusion) ? ["*", ...patterns] : patterns;

/** Whether a pattern matches `name`, and no pattern that starts with `!` does. */
export const matchesAny = (patterns: readonly string[], name: string): boolean =>
  patterns.some((pattern) => !isExclusion(pattern) && matchesPattern(pattern, name)) &&
  !patterns.some((pattern) => isExclusion(pattern) && matchesPattern(pattern.slice(1), name));

/** The patterns, except exclusions, that match none of `names`. */
export const unmatchedPatterns = (patterns: readonly string[], names: readonly string[]): string[] =>
  patterns.filter((pattern) => !isExclusion(pattern) && !names.some((name) => matchesPattern(pattern, name)));

/** The characters of topic names, and `*`. It rejects `.*`, which users of regular expressions would write. */
export const TOPIC_PATTERN = /^!?([a-zA-Z0-9_*-][a-zA-Z0-9._*-]*|\.[a-zA-Z0-9._-][a-zA-Z0-9._*-]*)$/;
