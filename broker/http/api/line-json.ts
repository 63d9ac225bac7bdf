import { parseJson } from "#base/shape.ts";
import { runAtOnce } from "#base/time-slices.ts";
import { isSyntaxError, LargeJson, stringify } from "./large-json.ts";
import { parseExact } from "./produce/exact-json.ts";

/* Which keys and values a line has as JSON, and which bytes the broker stores when it receives that line. */

/** Deeper JSON is returned as text: the line could overflow the stack of the broker that receives it. */
const JSON_DEPTH_MAX = 1000;
const STEP_LENGTH = 256 * 1024;
/** A key or value is one level below its line. */
const FIELD_DEPTH = 1;

/** How JSON texts begin. Most other texts fail this test, which costs much less than an exception of `JSON.parse`. */
const JSON_START = /^[\s]*[{["\-0-9tfn]/;
const SPACE_BETWEEN_TOKENS = /^[^"\s]*(?:"[^"\\]*(?:\\.[^"\\]*)*"[^"\s]*)*\s/;

/** `exact`: JSON that the broker stores as the same bytes. `inexact`: JSON that it stores as other bytes. */
export type TextKind = "exact" | "inexact" | "text";

/** For a text of at most `PIECE_LENGTH` characters. */
export function kindOf(text: string): TextKind {
  const parsed = JSON_START.test(text) ? parseJson(text) : undefined;
  if (parsed === undefined || (text.length > 2 * JSON_DEPTH_MAX && runAtOnce(isTooDeep(text)))) return "text";
  // A line's null is a tombstone, or a missing key.
  if (parsed === null) return "inexact";
  // These two tests decide most texts, and are several times faster than `parseExact`.
  if (JSON.stringify(parsed) === text) return "exact";
  if (SPACE_BETWEEN_TOKENS.test(text)) return "inexact";
  return JSON.stringify(parseExact(text)) === text ? "exact" : "inexact";
}

/** Like `kindOf`, for a text of any length, in steps for `TimeSlices.run`. */
export function* largeKindOf(text: string): Generator<void, TextKind> {
  const compact = yield* compactJsonOf(text);
  if (compact === null) return "text";
  return compact === text && text !== "null" ? "exact" : "inexact";
}

/** The text as the broker serializes it. Null if a line does not have it as JSON. Steps for `TimeSlices.run`. */
export function* compactJsonOf(text: string): Generator<void, string | null> {
  if (!JSON_START.test(text) || (yield* isTooDeep(text))) return null;
  try {
    const parsed = LargeJson.parse(text, FIELD_DEPTH);
    return parsed instanceof LargeJson ? yield* parsed.serialize() : stringify(parsed);
  } catch (error) {
    if (!isSyntaxError(error)) throw error;
    return null;
  }
}

function* isTooDeep(text: string): Generator<void, boolean> {
  const scan = { at: 0, depth: 0, isInString: false };
  while (scan.at < text.length) {
    if (scan.at > 0) yield;
    if (exceedsDepthInStep(text, scan)) return true;
  }
  return false;
}

const [QUOTE, BACKSLASH] = [0x22, 0x5c];
const [ARRAY_START, ARRAY_END, OBJECT_START, OBJECT_END] = [0x5b, 0x5d, 0x7b, 0x7d];

function exceedsDepthInStep(text: string, scan: { at: number; depth: number; isInString: boolean }): boolean {
  let { at, depth, isInString } = scan;
  for (const end = Math.min(text.length, at + STEP_LENGTH); at < end; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) isInString = !isInString;
    else if (code === BACKSLASH) at++;
    else if (isInString) continue;
    else if (code === ARRAY_END || code === OBJECT_END) depth--;
    else if ((code === ARRAY_START || code === OBJECT_START) && ++depth > JSON_DEPTH_MAX) return true;
  }
  Object.assign(scan, { at, depth, isInString });
  return false;
}
