import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetDelete } from "#protocol/apis/47-offset-delete.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { throwIfError } from "../../client/errors.ts";
import type { Connection } from "../../client/network/connection.ts";
import type { CopiedTopic } from "./copied-topic.ts";
import type { CopyContext } from "./copy-context.ts";
import type { PartitionCopy } from "./partition-copy.ts";

/*
 * A restarted process must know for how long a compacted partition has lagged. The time of its last catch-up is the
 * metadata of an offset in the mirror's own group on the target. The offset itself has no meaning.
 */

/** Far below `offsets.retention.minutes`, so that the offsets of a running mirror never expire. */
const STORE_PERIOD_MS_MAX = 600_000;

/** The source's id keeps the groups of a chain of mirrors apart, which copy each other's groups. */
export const mirrorGroupOf = (sourceClusterId: string): string => `tidemark-mirror-${sourceClusterId}`;

/** A restarted process overestimates the lag by at most this time. */
export const storePeriodMsOf = (deleteRetentionMs: number): number =>
  Math.min(STORE_PERIOD_MS_MAX, deleteRetentionMs / 10);

async function coordinator({ target, sourceClusterId }: CopyContext): Promise<Connection> {
  return target.kafka.connection(await target.kafka.coordinator("group", mirrorGroupOf(sourceClusterId)), "group");
}

const byName = (copies: Iterable<PartitionCopy>) => [...Map.groupBy(copies, ({ topic }) => topic.name)];

/** The stored Unix times, by `topic/partition`. @throws KafkaError */
export async function loadCatchUpTimes(context: CopyContext, copies: PartitionCopy[]): Promise<Map<string, number>> {
  const topics = byName(copies).map(([name, of]) => ({ name, partitionIndexes: of.map(({ partition }) => partition) }));
  const groups = [{ groupId: mirrorGroupOf(context.sourceClusterId), topics }];
  const response = await (await coordinator(context)).send(offsetFetch, { groupId: "", topics: [], groups });
  const times = new Map<string, number>();
  for (const { name, partitions } of throwIfError(response).groups[0]!.topics) {
    for (const { partitionIndex, metadata } of partitions) {
      const timeMs = Date.parse(metadata ?? "");
      if (!Number.isNaN(timeMs)) times.set(`${name}/${partitionIndex}`, timeMs);
    }
  }
  return times;
}

/** @throws KafkaError */
export async function storeCatchUpTimes(
  context: CopyContext,
  times: ReadonlyMap<PartitionCopy, number>,
): Promise<void> {
  if (times.size === 0) return;
  const topics = byName(times.keys()).map(([name, copies]) => ({
    name,
    partitions: copies.map((copy) => ({
      partitionIndex: copy.partition,
      committedOffset: copy.fetchOffset,
      committedMetadata: new Date(times.get(copy)!).toISOString(),
    })),
  }));
  const groupId = mirrorGroupOf(context.sourceClusterId);
  const request = { groupId, generationIdOrMemberEpoch: -1, memberId: "", topics };
  const response = await (await coordinator(context)).send(offsetCommit, request);
  // A topic that was just deleted must not keep the others from being stored.
  const results = response.topics.flatMap(({ partitions }) => partitions);
  throwIfError(results.filter(({ errorCode }) => errorCode !== kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION));
}

/** The offsets of a promoted topic would show a growing lag. If this fails, they expire. */
export async function deleteCatchUpTimes(context: CopyContext, promoted: readonly CopiedTopic[]): Promise<void> {
  if (promoted.length === 0) return;
  const topics = promoted.map(({ name, partitionCount }) => ({
    name,
    partitions: Array.from({ length: partitionCount }, (_, partitionIndex) => ({ partitionIndex })),
  }));
  await (await coordinator(context)).send(offsetDelete, { groupId: mirrorGroupOf(context.sourceClusterId), topics });
}
