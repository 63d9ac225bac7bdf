import { kafkaErrors } from "#base/error-codes.ts";
import { byTopic } from "../../transactions/by-topic.ts";
import { partitionsIn } from "../../transactions/partition-set.ts";
import { type DescribeTransactionsResponse, describeTransactions } from "#protocol/apis/65-describe-transactions.ts";
import { handler } from "../handler.ts";
import type { Purpose } from "../shared/leaders.ts";
import { findTransactions } from "./transaction-calls.ts";

/*
 * DescribeTransactions: 0, at the coordinator of the transactional ids.
 *
 * Behaviour: TRANSACTIONAL_ID_NOT_FOUND for ids that are unknown or being forgotten. Topics that the client may not see
 * are left out.
 */

type Described = DescribeTransactionsResponse["transactionStates"][number];

const NOTHING = {
  transactionState: "",
  transactionTimeoutMs: 0,
  transactionStartTimeMs: 0,
  producerId: 0,
  producerEpoch: 0,
  topics: [],
};

function describe(purpose: Purpose, transactionalId: string): Described {
  const refusal = (errorCode: number): Described => ({ ...NOTHING, errorCode, transactionalId });
  const found = findTransactions(purpose, transactionalId);
  if (found.kind === "refused") return refusal(found.errorCode);
  if (!found.partition.isLoaded) return refusal(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS);
  const listed = found.partition.find(transactionalId);
  if (listed === null || listed.isExpiring) return refusal(kafkaErrors.TRANSACTIONAL_ID_NOT_FOUND);
  const { status, timeoutMs, startMs, producerId, producerEpoch, partitions } = listed.transaction;
  return {
    errorCode: 0,
    transactionalId,
    transactionState: status,
    transactionTimeoutMs: timeoutMs,
    transactionStartTimeMs: startMs,
    producerId,
    producerEpoch,
    topics: byTopic(partitionsIn(partitions))
      .filter(({ name }) => purpose.call.sees("DESCRIBE", "TOPIC", name))
      .map(({ name, partitions: indexes }) => ({ topic: name, partitions: indexes })),
  };
}

export const describeTransactionsHandler = handler(
  describeTransactions,
  { served: { min: 0, max: 0 } },
  ({ transactionalIds }, call, broker) =>
    call.answer({
      throttleTimeMs: 0,
      transactionStates: [...new Set(transactionalIds)].map((id) =>
        describe({ broker, call, operation: "DESCRIBE" }, id),
      ),
    }),
);
