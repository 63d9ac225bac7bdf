/*
 * The value of `sasl.jaas.config`: MODULE FLAG KEY=VALUE …;
 * Kafka's JaasConfig reads it with java.io.StreamTokenizer, whose comments, quotes and escapes apply.
 */

interface LoginModule {
  readonly name: string;
  readonly options: ReadonlyMap<string, string>;
}

/** Problems never quote the text: any part of it may be a password. */
type ParsedJaas = LoginModule | { readonly problem: string };

/** `text` is null for a character that is neither in a word nor in quotes. */
interface Token {
  readonly text: string | null;
  readonly sign: string | null;
}

const FLAGS = ["required", "requisite", "sufficient", "optional"];
const ESCAPES: Readonly<Record<string, string>> = { a: "\u0007", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };

const unescaped = (text: string): string =>
  text.replace(/\\(?:([0-3][0-7]{0,2}|[4-7][0-7]?)|(.))/gs, (_, octal: string | undefined, letter: string) =>
    octal === undefined ? (ESCAPES[letter] ?? letter) : String.fromCharCode(Number.parseInt(octal, 8)),
  );

/** @param stringEnds  characters that end a string before its closing quote. */
function tokensOf(text: string, stringEnds: string): Token[] {
  // A single slash starts a comment too.
  const skipped = String.raw`[^!-\uffff]+|/\*.*?(?:\*/|$)|/[^\r\n]*`;
  const quoted = String.raw`(?<quote>["'])(?<string>(?:\\.|(?!\k<quote>)[^${stringEnds}\\])*)\k<quote>?`;
  const word = String.raw`(?<word>[\w$.*\u00a0-\uffff-]+)`;
  const pattern = new RegExp(`${skipped}|${quoted}|${word}|(?<sign>.)`, "gs");
  return [...text.matchAll(pattern)].flatMap(({ groups: { string, word, sign } = {} }) => {
    const content = string === undefined ? word : unescaped(string);
    return content === undefined && sign === undefined ? [] : [{ text: content ?? null, sign: sign ?? null }];
  });
}

function moduleOf(tokens: readonly Token[]): ParsedJaas {
  const end = tokens.findIndex(({ sign }) => sign === ";");
  if (end >= 0 && end < tokens.length - 1) {
    return { problem: "must have one login module, and nothing after its semicolon; put values in quotes" };
  }
  // Java demands the semicolon. Version 0.1.0 did not, and the meaning is clear without it.
  const [name, flag, ...rest] = end < 0 ? tokens : tokens.slice(0, end);
  if (!name?.text || !FLAGS.includes(flag?.text?.toLowerCase() ?? "")) {
    return { problem: "must start with the login module's class and a control flag such as required" };
  }
  const options = new Map<string, string>();
  for (let at = 0; at < rest.length; at += 3) {
    const [key, equals, value] = rest.slice(at, at + 3);
    if (typeof key?.text !== "string" || equals?.sign !== "=" || typeof value?.text !== "string") {
      return { problem: 'must have options of the form key="value"; put values in quotes' };
    }
    options.set(key.text, value.text);
  }
  return { name: name.text, options };
}

export function parseJaas(text: string): ParsedJaas {
  const asJava = moduleOf(tokensOf(text, String.raw`\r\n`));
  // Version 0.1.0 wrote a line feed of a password as it is, where Java ends the string.
  return "problem" in asJava ? moduleOf(tokensOf(text, "")) : asJava;
}
