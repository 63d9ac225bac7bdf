/*
 * Clients repeat their client id and their topics in every request. These functions return the string of an earlier
 * request if the bytes are the same, so the string is not built again, and a Map does not hash it again.
 */

/** A power of two. A new string replaces the one in its slot. */
const SLOTS = 256;
const TEXT_BYTES_MAX = 64;
const UUID_BYTES = 16;

const texts = new Array<string>(SLOTS).fill("");
const uuids = new Array<string>(SLOTS).fill("00".repeat(UUID_BYTES));
const uuidBytes = new Uint8Array(SLOTS * UUID_BYTES);

/** The text in `bytes[at, at + length)`; null unless it is short and ASCII. */
export function recentText(bytes: Buffer, at: number, length: number): string | null {
  if (length > TEXT_BYTES_MAX) return null;
  let hash = 0;
  for (let i = at; i < at + length; i++) {
    const code = bytes[i]!;
    if (code > 127) return null;
    hash = (hash * 31 + code) & 0xffff;
  }
  const slot = hash & (SLOTS - 1);
  const known = texts[slot]!;
  let same = 0;
  if (known.length === length) while (same < length && known.charCodeAt(same) === bytes[at + same]) same++;
  if (same === length && known.length === length) return known;
  texts[slot] = bytes.toString("latin1", at, at + length);
  return texts[slot];
}

/** The 16 bytes from `at` as 32 lower-case hexadecimal digits. */
export function recentUuid(bytes: Buffer, at: number): string {
  const slot = (bytes[at]! ^ bytes[at + UUID_BYTES - 1]!) & (SLOTS - 1);
  const start = slot * UUID_BYTES;
  let same = 0;
  while (same < UUID_BYTES && uuidBytes[start + same] === bytes[at + same]) same++;
  if (same === UUID_BYTES) return uuids[slot]!;
  for (let i = same; i < UUID_BYTES; i++) uuidBytes[start + i] = bytes[at + i]!;
  uuids[slot] = bytes.toString("hex", at, at + UUID_BYTES);
  return uuids[slot];
}
