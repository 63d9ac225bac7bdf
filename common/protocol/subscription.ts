import type { Infer } from "./schema.ts";
import { compileReader, compileWriter } from "./codec.ts";
import { MalformedError } from "./malformed.ts";
import { Reader } from "./reader.ts";
import { array, bytes, int32, string } from "./schema.ts";
import { Writer } from "./writer.ts";

/*
 * What consumers of the classic protocol say to each other by way of the coordinator. Both messages begin with their
 * version. Source: Kafka's ConsumerProtocolSubscription and ConsumerProtocolAssignment.
 */

/** The protocol type of consumers. The coordinator can read their subscriptions. */
export const CONSUMER = "consumer";

const topicPartitions = { topic: string, partitions: array(int32) };
const subscription = {
  topics: array(string),
  userData: bytes.nullable(),
  owned: array(topicPartitions).since(1),
  generation: int32.since(2).default(-1),
  rackId: string.since(3).nullable(3).default(null),
};
const assignment = { partitions: array(topicPartitions), userData: bytes.nullable() };

const VERSION_MAX = 3;
const targetOf = (name: string, version: number) => ({ name, version, isFlexible: false });
const readSubscriptionOf = Array.from({ length: VERSION_MAX + 1 }, (_, version) =>
  compileReader(subscription, targetOf("ConsumerProtocolSubscription", version)),
);
const readAssignmentOf = compileReader(assignment, targetOf("ConsumerProtocolAssignment", 0));
const writeAssignmentOf = compileWriter(assignment, targetOf("ConsumerProtocolAssignment", 0));

export type Subscription = Infer<typeof subscription> & { readonly version: number };
export type TopicPartitions = Infer<typeof topicPartitions>;

/** What a consumer has joined with. Null when it cannot be read. */
export const readSubscription = (metadata: Uint8Array): Subscription | null =>
  tolerant(() => {
    const reader = new Reader(metadata);
    const version = reader.int16();
    // Later versions add fields at the end.
    const read = version < 0 ? undefined : readSubscriptionOf[Math.min(version, VERSION_MAX)];
    return read === undefined ? null : { ...(read(reader) as Infer<typeof subscription>), version };
  });

/** The topics of a subscription, whatever follows them. Null when they cannot be read. */
export function subscribedTopics(metadata: Uint8Array): string[] | null {
  return tolerant(() => {
    const reader = new Reader(metadata);
    reader.int16();
    const count = reader.int32();
    if (count < 0 || count > reader.remaining) return null;
    return Array.from({ length: count }, () => reader.string());
  });
}

/** A version 1 subscription without owned partitions, as a consumer with an eager assignor sends it. */
export function subscriptionBytes(topics: readonly string[]): Uint8Array {
  const writer = new Writer();
  writer.int16(1);
  const write = compileWriter(subscription, targetOf("ConsumerProtocolSubscription", 1));
  write(writer, { topics, userData: null, owned: [] });
  return Buffer.concat(writer.chunks());
}

/** The partitions that a consumer was given; none before it was given any. Null when they cannot be read. */
export function readAssignment(given: Uint8Array): readonly TopicPartitions[] | null {
  if (given.length === 0) return [];
  return tolerant(() => {
    const reader = new Reader(given);
    reader.int16();
    return (readAssignmentOf(reader) as Infer<typeof assignment>).partitions;
  });
}

/** @param version  of the consumer's subscription. */
export function assignmentBytes(version: number, partitions: readonly TopicPartitions[]): Uint8Array {
  const writer = new Writer();
  writer.copiesBytes = true;
  writer.int16(Math.min(version, VERSION_MAX));
  writeAssignmentOf(writer, { partitions, userData: null });
  return Buffer.concat(writer.chunks());
}

function tolerant<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof MalformedError) return null;
    throw error;
  }
}
