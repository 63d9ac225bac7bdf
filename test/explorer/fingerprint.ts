let [low, high] = [0, 0];

function mix(word: number): void {
  low = Math.imul(low ^ word, 0x2c1b3c6d);
  low ^= low >>> 15;
  high = Math.imul(high + word + 1, 0x297a2d39);
  high ^= high >>> 13;
}

/** Words that no number of a state has. */
const [NULL, TRUE, FALSE, END] = [1001, 1002, 1003, 1004];

function visit(value: unknown): void {
  if (typeof value === "number") return mix(value);
  if (typeof value === "boolean") return mix(value ? TRUE : FALSE);
  if (value === null || value === undefined) return mix(NULL);
  if (typeof value === "string") for (let at = 0; at < value.length; at++) mix(value.charCodeAt(at));
  else if (Array.isArray(value)) for (const item of value) visit(item);
  else for (const key in value) visit((value as Record<string, unknown>)[key]);
  mix(END);
}

/**
 * A hash of 53 bits over small integers, flags and strings. It ignores the names of fields, so values that are compared
 * must have the same fields in the same order. Among ten million states, two collide in one search of 200.
 */
export function fingerprintOf(value: unknown): number {
  [low, high] = [0x1e3779b9, 0x05ebca6b];
  visit(value);
  return (low >>> 0) * 2 ** 21 + (high >>> 11);
}
