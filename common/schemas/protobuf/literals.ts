import { FieldDescriptorProto_Type as Type } from "@bufbuild/protobuf/wkt";
import { scalarName } from "./descriptors.ts";

const ESCAPE = /\\(?:([0-7]{1,3})|[xX]([\da-fA-F]{1,2})|((?:u[\da-fA-F]{4}\\?)+(?<!\\))|U([\da-fA-F]{8})|([^]?))/g;
const [ESCAPE_LETTERS, ESCAPED_CHARACTERS] = ["nrt\"'\\abfv?", "\n\r\t\"'\\\x07\b\f\v?"];
const FLOAT = /^-?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/;

/** Null unless `token` is a decimal, octal or hexadecimal integer without a sign. */
export function integerOf(token: string): bigint | null {
  if (token.length > 100 || !/^(?:0[xX][\da-fA-F]+|0[0-7]*|[1-9]\d*)$/.test(token)) return null;
  return BigInt(token.replace(/^0(?=\d)/, "0o"));
}

export const isNumber = (token: string): boolean =>
  integerOf(token) !== null || (FLOAT.test(token) && !/^0\d/.test(token));

/** The bytes of a string literal's content. Null if it is invalid. */
export function unescaped(content: string): Buffer | null {
  const utf8 = (text: string): string => Buffer.from(text).toString("latin1");
  let isValid = !content.includes("\n") && !content.includes("\0");
  const bytes = utf8(content).replace(ESCAPE, (_, ...[octal, hex, units, point, letter]: (string | undefined)[]) => {
    if (octal !== undefined) return String.fromCharCode(parseInt(octal, 8) & 0xff);
    if (hex !== undefined) return String.fromCharCode(parseInt(hex, 16));
    if (units !== undefined) return utf8(JSON.parse(`"\\${units}"`) as string);
    if (point !== undefined && parseInt(point, 16) <= 0x10ffff) return utf8(String.fromCodePoint(parseInt(point, 16)));
    const character = letter ? ESCAPED_CHARACTERS[ESCAPE_LETTERS.indexOf(letter)] : undefined;
    isValid &&= character !== undefined;
    return character ?? "";
  });
  return isValid ? Buffer.from(bytes, "latin1") : null;
}

/** C escapes, as descriptors store the default value of a bytes field. */
export const escaped = (bytes: Buffer): string =>
  bytes.toString("latin1").replace(/[^ -~]|["'\\]/g, (character) => {
    const letter = ESCAPE_LETTERS[ESCAPED_CHARACTERS.slice(0, 6).indexOf(character)];
    return `\\${letter ?? character.charCodeAt(0).toString(8).padStart(3, "0")}`;
  });

export const quoted = (text: string): string => `"${escaped(Buffer.from(text))}"`;

/** A scalar field's default value as protoc writes it into a descriptor. Null if the type has no such value. */
export function normalizedDefault(type: Type, text: string): string | null {
  if (type === Type.STRING) return text;
  if (type === Type.BOOL) return text === "true" || text === "false" ? text : null;
  if (type === Type.BYTES) {
    const bytes = unescaped(text);
    return bytes === null ? null : escaped(bytes);
  }
  const sign = text.startsWith("-") ? "-" : "";
  const digits = text.slice(sign.length);
  const integer = integerOf(digits);
  if (type === Type.FLOAT || type === Type.DOUBLE) {
    if (digits === "nan") return digits;
    if (digits === "inf") return text;
    return isNumber(digits) ? sign + floatText(Number(integer ?? digits), type) : null;
  }
  const name = scalarName(type);
  const [bits, isUnsigned] = [Number(name.slice(-2)), /^[uf]/.test(name)];
  if (integer === null || (isUnsigned && sign !== "")) return null;
  const value = sign === "" ? integer : -integer;
  return value === (isUnsigned ? BigInt.asUintN(bits, value) : BigInt.asIntN(bits, value)) ? String(value) : null;
}

/** C's `%g`, with the lower of two precisions that preserves the value. */
function floatText(magnitude: number, type: Type.FLOAT | Type.DOUBLE): string {
  const [round, short, long] = type === Type.FLOAT ? [Math.fround, 6, 9] : [Number, 15, 17];
  const value = round(magnitude);
  if (value === Infinity) return "inf";
  const precision = round(Number(value.toPrecision(short))) === value ? short : long;
  const [mantissa, exponent] = value.toExponential(precision - 1).split("e") as [string, string];
  const trimmed = (text: string): string => (text.includes(".") ? text.replace(/\.?0*$/, "") : text);
  if (Number(exponent) >= -4 && Number(exponent) < precision) return trimmed(value.toPrecision(precision));
  return `${trimmed(mantissa)}e${exponent[0]}${exponent.slice(1).padStart(2, "0")}`;
}
