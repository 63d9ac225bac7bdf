import { type DeadLetter, deadLetterOf, LETTER_HEADER_PREFIX } from "#contract/dead-letter-headers.ts";
import type { ReadRecord } from "./read-record.ts";

const PREFIX = Buffer.from(LETTER_HEADER_PREFIX);

const isLetterHeader = ([name]: ReadRecord["headers"][number]): boolean =>
  name !== null && name.length > PREFIX.length && PREFIX.compare(name, 0, PREFIX.length) === 0;

/** Null unless the record is a dead letter. Another record costs no allocation. */
export function deadLetterIn({ headers }: ReadRecord): DeadLetter | null {
  if (!headers.some(isLetterHeader)) return null;
  const texts = new Map(headers.filter(isLetterHeader).map(([name, value]) => [String(name), value?.toString()]));
  return deadLetterOf((name) => texts.get(name) ?? null);
}
