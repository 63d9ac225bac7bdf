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

export const withoutCredentials = (text: string): string =>
  PATTERNS.reduce(
    (masked, [pattern, replacement]) => masked.replace(pattern, replacement),
    text.replace(URL_PATTERN, (_, scheme: string, host: string, rest: string) => {
      return `${scheme}${host}${rest.length > 1 ? `/${MASK}` : rest}`;
    }),
  );

/** Returns a function that masks these values, and everything that has the form of a credential. */
export function maskOf(values: Iterable<string>): (text: string) => string {
  const alternatives = [...values]
    .filter(({ length }) => length >= VALUE_LENGTH.min && length <= VALUE_LENGTH.max)
    .sort((a, b) => b.length - a.length)
    .map((value) => {
      const escaped = value.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
      return value.length < DISTINCT_LENGTH ? `(?<![\\w-])${escaped}(?![\\w-])` : escaped;
    });
  if (alternatives.length === 0) return withoutCredentials;
  const known = new RegExp(alternatives.join("|"), "g");
  return (text) => withoutCredentials(text.replace(known, MASK));
}
