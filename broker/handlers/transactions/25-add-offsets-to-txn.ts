import { kafkaErrors } from "#base/error-codes.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { partitionFor } from "../../groups/coordinator.ts";
import {
  type AddOffsetsToTxnRequest,
  type AddOffsetsToTxnResponse,
  addOffsetsToTxn,
} from "#protocol/apis/25-add-offsets-to-txn.ts";
import type { BrokerContext } from "../../context/context.ts";
import { problemOfCoordinatorTopic } from "../shared/coordinator-topic.ts";
import { type Call, handler } from "../handler.ts";
import { topicByName } from "../shared/leaders.ts";
import { askTransactions, findTransactions, errorForVersion } from "./transaction-calls.ts";

/*
 * AddOffsetsToTxn: 0–4, at the coordinator of the transactional id.
 *
 * Behaviour: adds the partition of `__consumer_offsets` that has the group to the transaction, and nothing else. The
 * client then commits the offsets with TxnOffsetCommit, at the group's coordinator.
 */

const FENCED_SINCE = 2;

async function add(
  request: AddOffsetsToTxnRequest,
  call: Call<AddOffsetsToTxnResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { transactionalId, groupId, producerId, producerEpoch } = request;
  const { apiVersion: version } = call.header;
  const answer = ({ errorCode }: { errorCode: number }): void =>
    call.answer({ throttleTimeMs: 0, errorCode: errorForVersion(errorCode, { version, since: FENCED_SINCE }) });
  const found = findTransactions({ broker, call, operation: "WRITE" }, transactionalId);
  if (found.kind === "refused") return answer(found);
  if (!call.may("READ", "GROUP", groupId)) return answer({ errorCode: kafkaErrors.GROUP_AUTHORIZATION_FAILED });
  // Nobody may have looked for a group yet.
  const problem = await problemOfCoordinatorTopic(broker, OFFSETS_TOPIC);
  if (problem !== null) return answer(problem);
  const partitionCount = topicByName(broker, OFFSETS_TOPIC).topic?.partitionCount ?? 1;
  const partition = partitionFor(groupId, partitionCount);
  const partitions = [{ topic: OFFSETS_TOPIC, partition }];
  const event = { kind: "add", producer: { producerId, producerEpoch }, partitions, version: 0 } as const;
  askTransactions(found, { transactionalId, event }, (outcome) => {
    if (outcome.errorCode === 0 && call.isOpen && call.connection?.isLibrdkafka === true) {
      broker.transactions.stalled.onOffsetsAdded(call.connection, { producerId, groupId, partition });
    }
    answer(outcome);
  });
}

export const addOffsetsToTxnHandler = handler(addOffsetsToTxn, { served: { min: 0, max: 4 } }, add);
