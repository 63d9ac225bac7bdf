/** Browsers drop the segments "", "." and "..", even when they are percent-encoded. A group id may be any of them. */
const ESCAPE = "~";

export const encodeSegment = (name: string): string =>
  (/^(\.{0,2}$|~)/.test(name) ? ESCAPE : "") + encodeURIComponent(name.toWellFormed());

/** Null for malformed percent-encoding. */
export function decodeSegment(segment: string): string | null {
  try {
    return decodeURIComponent(segment.startsWith(ESCAPE) ? segment.slice(1) : segment);
  } catch {
    return null;
  }
}
