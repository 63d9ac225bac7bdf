/** ECMAScript's way to keep a number as it was written. TypeScript's library does not declare it yet. */
const exact = JSON as unknown as {
  parse(text: string, revive: (key: string, value: unknown, context: { source?: string }) => unknown): unknown;
  rawJSON(source: string): unknown;
};

/** Finds texts that may hold a number that `JSON.stringify` writes differently: 2^53 and more, 1.0, 1e3, -0. */
const DELICATE = /\d{16}|\d[.eE]|-0/;

/**
 * Parses JSON so that `JSON.stringify` writes each number as its author did: a consumer in another language may read
 * numbers that a double cannot hold. Such a number becomes an object that only `JSON.stringify` understands.
 * @throws SyntaxError
 */
export function parseExact(text: string): unknown {
  if (!DELICATE.test(text)) return JSON.parse(text);
  try {
    return exact.parse(text, (_, value, { source }) =>
      typeof value === "number" && source !== undefined && String(value) !== source ? exact.rawJSON(source) : value,
    );
  } catch (cause) {
    // With a reviver the parser is recursive.
    if (Error.isError(cause) && cause.name === "RangeError")
      throw new SyntaxError("values are nested too deeply", { cause });
    throw cause;
  }
}
