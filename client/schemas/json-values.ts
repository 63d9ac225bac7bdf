import { reject } from "#schemas/limits.ts";

/* The JSON text of values that JSON has no type for. Avro and Protobuf records use the same forms. */

/** Converting to decimal digits takes more than linear time. This size holds 2,400 digits. */
const DECIMAL_BYTES_MAX = 1024;
/** A greater scale is written as an exponent instead of zeros. */
const PLAIN_SCALE_MAX = 100;
/** 0001-01-01T00:00:00Z and 9999-12-31T23:59:59Z, the range of RFC 3339. */
const [SECONDS_MIN, SECONDS_MAX] = [-62_135_596_800n, 253_402_300_799n];

export const bytesJson = (bytes: Buffer): string => `"${bytes.toString("base64")}"`;

/** NaN and the infinities become strings. */
export function doubleJson(value: number): string {
  if (Object.is(value, -0)) return "-0.0";
  return Number.isFinite(value) ? String(value) : `"${value}"`;
}

/** The fewest digits that identify the 32-bit number: 0.1, not 0.10000000149011612. */
export function floatJson(value: number): string {
  if (value === 0 || !Number.isFinite(value)) return doubleJson(value);
  for (let digits = 1; ; digits++) {
    const rounded = Number(value.toPrecision(digits));
    if (Math.fround(rounded) === value) return String(rounded);
  }
}

/** @param unscaled  A big-endian two's complement integer. The number is `unscaled` × 10^-`scale`. */
export function decimalJson(unscaled: Buffer, scale: number): string {
  if (unscaled.length > DECIMAL_BYTES_MAX) reject(`it has a decimal of more than ${DECIMAL_BYTES_MAX} bytes`);
  const value = BigInt.asIntN(unscaled.length * 8, BigInt(`0x0${unscaled.toString("hex")}`));
  if (scale === 0) return String(value);
  if (scale < 0 || scale > PLAIN_SCALE_MAX) return `${value}e${-scale}`;
  const digits = String(value < 0n ? -value : value).padStart(scale + 1, "0");
  return `${value < 0n ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/**
 * Formats `ticks` × 10^-`digits` seconds since 1970 as `2026-11-28T12:00:00.000`, without quotes or zone.
 * Null outside the years 1 to 9999.
 */
export function dateTimeText(ticks: bigint, digits: number): string | null {
  const perSecond = 10n ** BigInt(digits);
  const fraction = ((ticks % perSecond) + perSecond) % perSecond;
  const seconds = (ticks - fraction) / perSecond;
  if (seconds < SECONDS_MIN || seconds > SECONDS_MAX) return null;
  const text = new Date(Number(seconds) * 1000).toISOString().slice(0, 19);
  return digits === 0 ? text : `${text}.${String(fraction).padStart(digits, "0")}`;
}

export const uuidText = (bytes: Buffer): string =>
  bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
