import { shellCommand } from "#base/shell-command.ts";
import type { TieringStatus } from "#contract/tiering.ts";

const more = (count: number, listed: readonly unknown[]): string =>
  count > listed.length ? ` and ${count - listed.length} more` : "";

/** The part of `tidemark status` about tiered storage, after an empty line. */
export function tieringLines(status: TieringStatus | undefined, { data }: { data: string }): string[] {
  if (status === undefined) return [];
  const { location, tieredTopics, tieredTopicCount, skippedTopics, skippedTopicCount, purgingTopicCount } = status;
  const tiered = `${tieredTopics.join(", ") || "none"}${more(tieredTopicCount, tieredTopics)}`;
  const omitted = skippedTopicCount - skippedTopics.length;
  return [
    "",
    location === null ? `tiered storage is unavailable: ${status.unavailable}` : `object store ${location}`,
    ...failureLines(status),
    ...(location === null ? [] : [`  tiered topics: ${tiered}`]),
    ...skippedTopics.map(({ topic, reason }) => `  ${topic} is not tiered: ${reason}`),
    ...(omitted === 0 ? [] : [`  more topics that are not tiered: ${omitted}`]),
    ...(purgingTopicCount === 0 ? [] : [`  topics whose objects have yet to be deleted: ${purgingTopicCount}`]),
    ...waitingLines(status, data),
  ];
}

const failureLines = ({ failures }: TieringStatus): string[] =>
  [...Map.groupBy(failures, ({ message }) => message)].map(([message, same]) => {
    const brokers = same.map(({ broker }) => broker).join(", ");
    return `  ${same.length === 1 ? "broker" : "brokers"} ${brokers}: ${message}`;
  });

function waitingLines({ waitingPartitions, waitingPartitionCount }: TieringStatus, data: string): string[] {
  if (waitingPartitionCount === 0) return [];
  const names = waitingPartitions.map(({ topic, partition }) => `${topic}-${partition}`);
  const topics = new Set(waitingPartitions.map(({ topic }) => topic));
  return [
    "",
    `Waiting for the object store: ${names.join(", ")}${more(waitingPartitionCount, names)}.`,
    "Their leaders may lack records that are in the object store, and serve once they have checked it.",
    "To serve now, and give up such records permanently, run:",
    ...[...topics].map((topic) => `  ${shellCommand(["topics", "skip-store-check", "--data", data], [topic])}`),
  ];
}
