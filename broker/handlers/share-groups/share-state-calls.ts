import type { AttemptStamp } from "#base/attempt-fence.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { type PartitionIndex, partitionKey, type TopicId } from "#base/ids.ts";
import type { ShareAnswer } from "../../groups/share/coordinator/share-state-partition.ts";
import type { ShareEvent } from "../../groups/share/coordinator/share-state.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { Call } from "../handler.ts";
import { repeated } from "../shared/repeated.ts";

/** What brokers ask about the partitions that one share group reads. */
interface OfGroup<P> {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: TopicId; readonly partitions: readonly P[] }[];
}

/**
 * Has the share coordinator of this broker decide on each partition, and answers when all that it tells is committed.
 * The next request on the connection does not wait for it. A partition that is named more than once gets
 * INVALID_REQUEST: the coordinator takes one turn for each request about a state.
 */
export function decideOnShares<
  P extends { readonly partition: PartitionIndex; readonly stamp?: AttemptStamp | null },
  R,
>(
  { groupId, topics }: OfGroup<P>,
  { call, broker }: { call: Call<{ results: { topicId: TopicId; partitions: R[] }[] }>; broker: BrokerContext },
  { eventOf, resultOf }: { eventOf: (asked: P) => ShareEvent; resultOf: (answer: ShareAnswer, asked: P) => R },
): void {
  const isDenied = clusterDenial(call, "CLUSTER_ACTION") !== null;
  const twice = repeated(
    topics.flatMap(({ topicId, partitions }) =>
      partitions.map(({ partition }) => partitionKey({ topicId, partition })),
    ),
  );
  const results = topics.map(async ({ topicId, partitions }) => {
    const answers = partitions.map(async (asked) => {
      const key = { group: groupId, topicId, partition: asked.partition };
      if (isDenied) return resultOf(DENIED, asked);
      if (twice.has(partitionKey(key))) return resultOf(REPEATED, asked);
      return resultOf(await broker.shareStates.ask(key, eventOf(asked), asked.stamp), asked);
    });
    return { topicId, partitions: await Promise.all(answers) };
  });
  Promise.all(results).then(
    (all) => call.answer({ results: all }),
    (error: unknown) => call.fail(error),
  );
}

const DENIED: ShareAnswer = { errorCode: kafkaErrors.CLUSTER_AUTHORIZATION_FAILED, errorMessage: null, state: null };
const REPEATED: ShareAnswer = { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: null, state: null };

/** What every answer says of a partition. */
export const outcomeOf = (
  { errorCode, errorMessage }: ShareAnswer,
  { partition }: { readonly partition: PartitionIndex },
): { readonly partition: PartitionIndex; readonly errorCode: number; readonly errorMessage: string | null } => ({
  partition,
  errorCode,
  errorMessage,
});
