export const MASK = "***";

/** A URL keeps its scheme, host and port. The `file:` URLs of stack traces are kept whole. */
const URL_PATTERN = /\b(?!file:)([a-z][a-z0-9+.-]{0,20}:\/\/)(?:\S*@)?([^\s/?#"']*)([^\s"']*)/gi;
const SECRET_NAME = "password|passwd|secret|token|credentials?|signature|(?:access|account|api|private)[._-]?key";
const SCRAM_NAME = "salt|salted[._-]?password|(?:stored|server)[._-]?key";

/** The end of a secret is not known, so the first pattern masks the rest of the line. */
const PATTERNS: readonly (readonly [RegExp, string])[] = [
  [new RegExp(`((?:${SECRET_NAME}|${SCRAM_NAME}|jaas.config|user.info)[\\\\"' ]{0,3}[=:]).*`, "gi"), `$1${MASK}`],
  // `user:password@host` without a scheme, but not a principal or an image with a digest.
  [/(?<!User|Group):[^\s"':@]{1,256}@(?!sha256:)/g, `:${MASK}@`],
  [/-----BEGIN [^]*/g, MASK],
  [/\b(Bearer|Basic) +[\w+/=.~-]{8,}/g, `$1 ${MASK}`],
  [/\beyJ[\w-]{8,}[\w.-]*/g, MASK],
  [/(SCRAM-SHA-\d+)[$=]\S+/g, `$1 ${MASK}`],
  // Errors that quote their input: JSON.parse, and the validation of configuration and of resources.
  [/Unexpected token [^]* is not valid JSON/g, `${MASK} is not valid JSON`],
  [/(invalid value:? )"(?:[^"\\]|\\.)*"/gi, `$1"${MASK}"`],
];

/** A shorter value, such as `true` or `info`, would mask ordinary words. */
const VALUE_LENGTH = { min: 6, max: 4096 };
/** A value of this length is also masked inside a longer word. */
const DISTINCT_LENGTH = 16;
const WORD_CHARACTER = /[\w-]/;

export const withoutCredentials = (text: string): string =>
  PATTERNS.reduce(
    (masked, [pattern, replacement]) => masked.replace(pattern, replacement),
    text.replace(URL_PATTERN, (_, scheme: string, host: string, rest: string) => {
      return `${scheme}${host}${rest.length > 1 ? `/${MASK}` : rest}`;
    }),
  );

/**
 * Returns a function that masks these values, and everything that has the form of a credential. Each resource can add
 * values, so they are looked up by their prefix: a regular expression would try all of them at every position.
 */
export function maskOf(values: Iterable<string>): (text: string) => string {
  const { min, max } = VALUE_LENGTH;
  const secrets = new Set([...values].filter(({ length }) => length >= min && length <= max));
  const lengthsByPrefix = new Map<string, Set<number>>();
  for (const secret of [...secrets].sort((a, b) => b.length - a.length)) {
    const prefix = secret.slice(0, min);
    lengthsByPrefix.set(prefix, (lengthsByPrefix.get(prefix) ?? new Set<number>()).add(secret.length));
  }
  /** The end of the longest value that starts at this position, or null. */
  const endOfSecret = (text: string, start: number): number | null => {
    const lengths = lengthsByPrefix.get(text.slice(start, start + min));
    if (lengths === undefined) return null;
    for (const length of lengths) {
      const end = start + length;
      if (end > text.length || !secrets.has(text.slice(start, end))) continue;
      if (length >= DISTINCT_LENGTH || !WORD_CHARACTER.test(text.charAt(start - 1) + text.charAt(end))) return end;
    }
    return null;
  };
  return (text) => {
    let masked = "";
    let copied = 0;
    for (let start = 0; start + min <= text.length; start = Math.max(start + 1, copied)) {
      const end = endOfSecret(text, start);
      if (end === null) continue;
      masked += text.slice(copied, start) + MASK;
      copied = end;
    }
    return withoutCredentials(masked + text.slice(copied));
  };
}
