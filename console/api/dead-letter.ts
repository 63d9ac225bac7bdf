/* Dead letters of share groups (KIP-1191). */
import { type DeadLetter, deadLetterOf } from "#contract/dead-letter-headers.ts";
import type { RecordDetail } from "./records.ts";

/** Null unless the record is a dead letter. */
export function deadLetterIn(record: Pick<RecordDetail, "headers" | "headerCount">): DeadLetter | null {
  // The last header of a name counts, and it may be among the omitted ones.
  if (record.headers.length < record.headerCount) return null;
  return deadLetterOf((wanted) => {
    const value = record.headers.findLast(({ name }) => name === wanted)?.value;
    return value?.kind === "text" && !value.isTruncated ? value.text : null;
  });
}
