/* The headers of a dead letter (KIP-1191), which brokers write, and the console and the commands read. */
import { topicNameProblem } from "./topic-name.ts";

export const LETTER_HEADER_PREFIX = "__dlq.errors.";

/** Tidemark's own headers, without the prefix. Kafka's follow them. */
export const letterHeaders = { dropped: "dropped", dropReason: "dropped.reason", topicId: "topic.id" } as const;

/** Why a dead letter lacks contents that its group asks for. The keys are stored in dead letters. */
const dropReasons = {
  RecordTooLarge: "the record was too large for the dead-letter topic; raise that topic's max.message.bytes",
  SourceDeleted: "the record was deleted or compacted before it could be copied",
  SourceMalformed: "the record's batch could not be decoded",
  ReadNotAuthorized:
    "the principal who configured the group's dead letters could not read the source topic; grant Read",
} as const;

export type DropReason = keyof typeof dropReasons;

const PARTITION_MAX = 0x7fff_ffff;

export interface Omission {
  /** False if only headers are missing. */
  readonly lacksKeyAndValue: boolean;
  /** Such as "the record's headers, because ...". It has no text of the letter itself. */
  readonly text: string;
}

export interface DeadLetter {
  readonly topic: string;
  /** As Kafka prints it. Null in the letters of Kafka and of Tidemark before 0.8.0, and at the size limit. */
  readonly topicId: string | null;
  readonly partition: number;
  readonly offset: number;
  readonly group: string | null;
  readonly omission: Omission | null;
}

function omissionOf(textOf: (suffix: string) => string | null): Omission | null {
  const dropped = textOf(letterHeaders.dropped);
  // A letter at its topic's size limit has no room for the reason.
  const reason = textOf(letterHeaders.dropReason) ?? (dropped === null ? null : "RecordTooLarge");
  if (reason === null) return null;
  const lacksKeyAndValue = dropped !== "headers";
  const why = Object.hasOwn(dropReasons, reason)
    ? `, because ${dropReasons[reason as DropReason]}`
    : `; see the header ${LETTER_HEADER_PREFIX}${letterHeaders.dropReason}`;
  return { lacksKeyAndValue, text: `the record's ${lacksKeyAndValue ? "contents" : "headers"}${why}` };
}

/**
 * Null unless the headers name a source record. Any producer can write such headers, so they are validated.
 * @param lastHeader  The text of the last header with a name, or null.
 */
export function deadLetterOf(lastHeader: (name: string) => string | null): DeadLetter | null {
  const textOf = (suffix: string): string | null => lastHeader(LETTER_HEADER_PREFIX + suffix);
  const integerOf = (suffix: string, max: number): number | null => {
    const text = textOf(suffix) ?? "";
    return /^\d+$/.test(text) && Number(text) <= max ? Number(text) : null;
  };
  const topic = textOf("topic");
  if (topic === null || topicNameProblem(topic) !== null) return null;
  const partition = integerOf("partition", PARTITION_MAX);
  const offset = integerOf("offset", Number.MAX_SAFE_INTEGER);
  if (partition === null || offset === null) return null;
  const topicId = /^[\w-]{22}$/.exec(textOf(letterHeaders.topicId) ?? "")?.[0] ?? null;
  return { topic, topicId, partition, offset, group: textOf("group"), omission: omissionOf(textOf) };
}
