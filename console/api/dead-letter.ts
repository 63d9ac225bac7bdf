/* Dead letters of share groups (KIP-1191). */
import { topicNameProblem } from "#contract/topic-name.ts";
import type { RecordDetail, RecordPosition } from "./records.ts";

const PARTITION_MAX = 0x7fff_ffff;

export interface DeadLetterSource extends RecordPosition {
  readonly topic: string;
  readonly group: string | null;
}

/** The record that the headers name, or null. Any producer can write such headers, so they are validated. */
export function deadLetterSource(record: Pick<RecordDetail, "headers" | "headerCount">): DeadLetterSource | null {
  // The last header of a name counts, and it may be among the omitted ones.
  if (record.headers.length < record.headerCount) return null;
  const textOf = (suffix: string): string | null => {
    const value = record.headers.findLast(({ name }) => name === `__dlq.errors.${suffix}`)?.value;
    return value?.kind === "text" && !value.isTruncated ? value.text : null;
  };
  const integerOf = (suffix: string, max: number): number | null => {
    const text = textOf(suffix) ?? "";
    return /^\d+$/.test(text) && Number(text) <= max ? Number(text) : null;
  };
  const topic = textOf("topic") ?? "";
  const partition = integerOf("partition", PARTITION_MAX);
  const offset = integerOf("offset", Number.MAX_SAFE_INTEGER);
  if (topicNameProblem(topic) !== null || partition === null || offset === null) return null;
  return { topic, partition, offset, group: textOf("group") };
}
