import type { Reassignment } from "#contract/admin-calls.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import {
  type ListPartitionReassignmentsRequest,
  type ListPartitionReassignmentsResponse,
  listPartitionReassignments,
} from "#protocol/apis/46-list-partition-reassignments.ts";
import { deduplicatedPartitions } from "../shared/deduplicate.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * ListPartitionReassignments: 0, at any broker. The controller answers.
 *
 * Behaviour: lists the partitions that are being reassigned, and leaves out the others.
 */

async function list(
  request: ListPartitionReassignmentsRequest,
  call: Call<ListPartitionReassignmentsResponse>,
  broker: BrokerContext,
): Promise<void> {
  // The controller would be sent a name of any length for each partition.
  const topics = request.topics?.filter(({ name }) => topicNameProblem(name) === null);
  const partitions =
    topics === undefined
      ? null
      : deduplicatedPartitions(topics, ({ name }) => name).flatMap(({ name: topic, partitionIndexes }) =>
          partitionIndexes.map((partition) => ({ topic, partition })),
        );
  const response =
    clusterDenial(call, "DESCRIBE") ??
    (await askController(broker, { kind: "listReassignments", partitions }, request.timeoutMs));
  if (response.kind === "failed") {
    const { errorCode, errorMessage } = response;
    return call.answer({ throttleTimeMs: 0, errorCode, errorMessage, topics: [] });
  }
  call.answer({ throttleTimeMs: 0, errorCode: 0, errorMessage: null, topics: byTopic(response.reassignments) });
}

const byTopic = (reassignments: readonly Reassignment[]): ListPartitionReassignmentsResponse["topics"] =>
  Array.from(
    Map.groupBy(reassignments, ({ topic }) => topic),
    ([name, partitions]) => ({
      name,
      partitions: partitions.map(({ partition, replicas, adding, removing }) => {
        return { partitionIndex: partition, replicas, addingReplicas: adding, removingReplicas: removing };
      }),
    }),
  );

export const listPartitionReassignmentsHandler = handler(
  listPartitionReassignments,
  { served: { min: 0, max: 0 } },
  list,
);
