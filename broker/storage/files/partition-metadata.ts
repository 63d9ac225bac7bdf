import { type TopicId, topicId } from "#base/ids.ts";
import { topicIdText } from "#base/topic-id-text.ts";
import { EPOCHS_NAME } from "./file-names.ts";

const utf8 = new TextDecoder();

/**
 * `partition.metadata`: which topic a folder's data belongs to. Kafka's format: "version: 0", "topic_id: " and the id
 * as URL-safe base64 of its 16 bytes.
 */
export function encodePartitionMetadata(id: TopicId): Uint8Array {
  return new TextEncoder().encode(`version: 0\ntopic_id: ${topicIdText(id)}\n`);
}

/** Whether the files of a partition directory show that its `partition.metadata` was synced. */
export const hasSyncedId = (names: readonly string[]): boolean =>
  names.includes(EPOCHS_NAME) && names.some((name) => name.endsWith(".log"));

/** Null when the content is none. */
export function decodePartitionMetadata(content: Uint8Array): TopicId | null {
  const [, encoded] = /^version: 0\ntopic_id: ([\w-]{22})\n?$/.exec(utf8.decode(content)) ?? [];
  return encoded === undefined ? null : topicId(Buffer.from(encoded, "base64url").toString("hex"));
}
