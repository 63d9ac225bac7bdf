/** One element of DER (ITU-T X.690): tag and content. */
interface Element {
  readonly tag: number;
  readonly content: Uint8Array;
  /** With tag and length. */
  readonly whole: Uint8Array;
}

class NotDerError extends Error {}

const LONG_TAG = 0x1f;
const INDEFINITE_LENGTH = 0x80;

/**
 * The elements in `bytes`, one behind the other. OpenSSL has read the certificate, so they are well formed.
 * @throws NotDerError for forms of BER that OpenSSL accepts: after one, any bytes could pass for the next element.
 */
function elementsIn(bytes: Uint8Array): Element[] {
  const found: Element[] = [];
  for (let at = 0; at + 1 < bytes.length;) {
    const [tag = 0, first = 0] = bytes.subarray(at, at + 2);
    if (first === INDEFINITE_LENGTH || (tag & LONG_TAG) === LONG_TAG) throw new NotDerError();
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const start = at + 2 + lengthBytes;
    const length = lengthBytes === 0 ? first : bytes.subarray(at + 2, start).reduce((sum, byte) => sum * 256 + byte, 0);
    found.push({ tag, content: bytes.subarray(start, start + length), whole: bytes.subarray(at, start + length) });
    at = start + length;
  }
  return found;
}

function dotted(identifier: Uint8Array): string {
  const numbers: number[] = [];
  let value = 0;
  for (const byte of identifier) {
    value = value * 128 + (byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(value);
    value = 0;
  }
  const [both = 0, ...rest] = numbers;
  const first = Math.min(2, Math.floor(both / 40));
  return [first, both - first * 40, ...rest].join(".");
}

/** Short names of RFC 2253. Other attributes are written as numbers. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ["2.5.4.3", "CN"],
  ["2.5.4.6", "C"],
  ["2.5.4.7", "L"],
  ["2.5.4.8", "ST"],
  ["2.5.4.9", "STREET"],
  ["2.5.4.10", "O"],
  ["2.5.4.11", "OU"],
  ["0.9.2342.19200300.100.1.1", "UID"],
  ["0.9.2342.19200300.100.1.25", "DC"],
]);

const BMP_STRING = 0x1e;
const TEXTS = new Set([0x0c, 0x13, 0x14, 0x16, 0x1b, 0x1c, BMP_STRING]);

const textOf = ({ tag, content }: Element): string =>
  tag === BMP_STRING ? Buffer.from(content).swap16().toString("utf16le") : Buffer.from(content).toString("utf8");

/** Java also escapes `=` and every `#`, and names of users have to be the same as in Kafka. */
const escaped = (text: string): string =>
  text
    .replace(/[,=+<>#;"\\]/g, "\\$&")
    .replaceAll("\0", "\\00")
    // Without the lookbehind, a long run of spaces inside the text takes quadratic time.
    .replace(/^ +|(?<! ) +$/g, (spaces) => spaces.replaceAll(" ", "\\ "));

function attribute({ content }: Element): string {
  const [type, value] = elementsIn(content);
  if (type === undefined || value === undefined) return "";
  const name = dotted(type.content);
  const keyword = KEYWORDS.get(name);
  if (keyword !== undefined && TEXTS.has(value.tag)) return `${keyword}=${escaped(textOf(value))}`;
  return `${keyword ?? name}=#${Buffer.from(value.whole).toString("hex")}`;
}

const EXPLICIT_VERSION = 0xa0;

/**
 * Whom a certificate names, as RFC 2253 writes it and Kafka names users: the last part first, "CN=billing,O=Shop".
 * Null for a certificate that is not encoded in DER, as RFC 5280 requires.
 */
export function subjectOf({ raw }: { readonly raw: Uint8Array }): string | null {
  try {
    return subjectIn(raw);
  } catch (error) {
    if (error instanceof NotDerError) return null;
    throw error;
  }
}

function subjectIn(raw: Uint8Array): string {
  const [certificate] = elementsIn(raw);
  const [body] = elementsIn(certificate?.content ?? new Uint8Array());
  const fields = elementsIn(body?.content ?? new Uint8Array());
  // Before it: version (which may be missing), serial number, algorithm, issuer, validity.
  const subject = fields[fields[0]?.tag === EXPLICIT_VERSION ? 5 : 4];
  return elementsIn(subject?.content ?? new Uint8Array())
    .map((part) => elementsIn(part.content).map(attribute).join("+"))
    .toReversed()
    .join(",");
}
