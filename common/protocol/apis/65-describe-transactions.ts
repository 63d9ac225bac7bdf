import { defineApi } from "../api.ts";
import type { Draft } from "../schema.ts";
import { array, int16, int32, int64, partitionIndex, string } from "../schema.ts";

/*
 * DescribeTransactions (KIP-664): the state of transactional ids, from their coordinator.
 */

const request = { transactionalIds: array(string) };

const response = {
  throttleTimeMs: int32,
  transactionStates: array({
    errorCode: int16,
    transactionalId: string,
    transactionState: string,
    transactionTimeoutMs: int32,
    transactionStartTimeMs: int64,
    producerId: int64,
    producerEpoch: int16,
    /** Partitions of the open transaction. Of one that ends: those that have no marker yet. */
    topics: array({ topic: string, partitions: array(partitionIndex) }),
  }),
};

export type DescribeTransactionsResponse = Draft<typeof response>;

export const describeTransactions = defineApi({
  key: 65,
  name: "DescribeTransactions",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
