import { list, object, text, whole } from "../base/shape.ts";
import { DEAD_LETTER_ENABLE_KEY, DEAD_LETTER_PREFIX_KEY, DEAD_LETTER_TOPIC_KEY } from "./keys/dead-letter-keys.ts";

/** Why a broker cannot write a share group's dead letters, and what ends the wait. */
export const deadLetterCauses = {
  TopicMissing: "the topic does not exist; create it",
  TopicNameNotAllowed: `the name is invalid, or does not start with ${DEAD_LETTER_PREFIX_KEY}; name another topic`,
  TopicNotEnabled: `the topic does not accept dead letters; set its ${DEAD_LETTER_ENABLE_KEY} to true`,
  TopicCompacted: "the topic is compacted, which would delete dead letters; set its cleanup.policy to delete",
  TopicMirrored: "the topic is mirrored; promote it, or name another topic",
  TopicUnavailable: "the topic's partition is offline or below min ISR, or its leader does not respond",
  DiskFull: "a disk of the topic's replicas is full or has failed",
  StorageBudget: "the topic's namespace is near its storage budget, or above it; free space, or raise maxStorage",
  WriteNotAuthorized:
    `the principal who set ${DEAD_LETTER_TOPIC_KEY} may not write to the topic; ` + "grant Write, or set the key again",
  CreateNotAuthorized: `the principal who set ${DEAD_LETTER_TOPIC_KEY} may not create the topic; create it`,
  QuotaExceeded: `the principal who set ${DEAD_LETTER_TOPIC_KEY} exceeds its producer_byte_rate; raise the quota`,
  SourceUnreadable: "the records to copy cannot be read from the disk or the object store",
  WriteFailed: "the topic rejects the dead letters; see the broker's log",
} as const;

export type DeadLetterCause = keyof typeof deadLetterCauses;

/** The records of one share group on one broker that wait for their dead letters for the same cause. */
export interface WaitingDeadLetters {
  readonly group: string;
  /** The dead-letter topic. */
  readonly topic: string;
  /** A `DeadLetterCause`, possibly of a later version. */
  readonly cause: string;
  readonly records: number;
}

export const waitingDeadLettersShape = list(object({ group: text, topic: text, cause: text, records: whole(0) }));

/** A heartbeat has at most this many entries. */
export const REPORTED_WAITS_MAX = 10;

/** The same records, with one entry for each group and cause. */
export function combinedWaits(waits: Iterable<WaitingDeadLetters>): WaitingDeadLetters[] {
  const grouped = Map.groupBy(waits, ({ group, cause }) => `${cause} ${group}`);
  return Array.from(grouped.values(), (alike) => ({
    ...alike[0]!,
    records: alike.reduce((sum, { records }) => sum + records, 0),
  }));
}

/** One line for people, which stays the same while the number of records changes. */
export function describeDeadLetterWait({ group, topic, cause }: WaitingDeadLetters): string {
  const advice = Object.hasOwn(deadLetterCauses, cause) ? `: ${deadLetterCauses[cause as DeadLetterCause]}` : "";
  return `dead letters of share group ${group} cannot be written to ${topic} (${cause})${advice}`;
}
