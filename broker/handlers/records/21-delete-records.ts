import { kafkaErrors } from "#base/error-codes.ts";
import { NO_EPOCH, NO_OFFSET } from "#base/ids.ts";
import { isInternalTopic, isUserTopic } from "#contract/internal-topics.ts";
import {
  type DeleteRecordsRequest,
  type DeleteRecordsResponse,
  deleteRecords,
} from "#protocol/apis/21-delete-records.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { findLeader, type Purpose, topicByNameFor } from "../shared/leaders.ts";

/*
 * DeleteRecords: 0–2, at each partition's leader.
 *
 * Behaviour: records below the offset are hidden at once. The answer has no error when every replica that may lead has
 * the new log start on disk, so that no later leader shows the records again. While such a replica is away, the answer
 * is REQUEST_TIMED_OUT, and the deletion stands all the same. Retention later deletes segments that are hidden as a
 * whole.
 *
 * Internal topics are refused. So are topics that are compacted and not deleted (POLICY_VIOLATION): they promise to
 * keep the last record of each key. A mirrored topic gets the same error, because its log start follows the source's.
 */

type Partition = DeleteRecordsRequest["topics"][number]["partitions"][number];
type Answer = DeleteRecordsResponse["topics"][number]["partitions"][number];

async function remove(
  request: DeleteRecordsRequest,
  call: Call<DeleteRecordsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { timeoutMs } = request;
  const topics = request.topics.map(async ({ name, partitions }) => ({
    name,
    partitions: await Promise.all(
      partitions.map((partition) => removeOne({ broker, call, operation: "DELETE" }, { name, partition, timeoutMs })),
    ),
  }));
  call.answer({ throttleTimeMs: 0, topics: await Promise.all(topics) });
}

function removeOne(
  purpose: Purpose,
  { name, partition, timeoutMs }: { name: string; partition: Partition; timeoutMs: number },
): Promise<Answer> {
  const { broker } = purpose;
  const { partitionIndex, offset } = partition;
  const target = topicByNameFor(purpose, name);
  return new Promise((resolve) => {
    const done = (errorCode: number, lowWatermark = NO_OFFSET): void =>
      resolve({ partitionIndex, lowWatermark, errorCode });
    const isDenied = target.errorCode === kafkaErrors.TOPIC_AUTHORIZATION_FAILED;
    if (isInternalTopic(name) && !isUserTopic(target.topic) && !isDenied)
      return done(kafkaErrors.INVALID_TOPIC_EXCEPTION);
    const at = { partition: partitionIndex, leaderEpoch: NO_EPOCH };
    const found = findLeader(broker, target, at);
    if (found.kind === "refused") return done(found.errorCode);
    const { isCompacted, deletesOld } = broker.topicConfig(found.topic);
    if ((isCompacted && !deletesOld) || found.topic.mirror !== undefined) return done(kafkaErrors.POLICY_VIOLATION);
    found.replica.deleteRecords(offset, { timeoutMs: Math.max(0, timeoutMs) }, done);
  });
}

export const deleteRecordsHandler = handler(deleteRecords, { served: { min: 0, max: 2 } }, remove);
