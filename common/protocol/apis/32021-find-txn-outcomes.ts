import { defineApi } from "../api.ts";
import { attemptStamp } from "../attempt-stamp.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int8, int16, int32, int64, string, topicId } from "../schema.ts";

/*
 * FindTxnOutcomes: a leader asks a transaction coordinator about transactions that are open in the leader's partitions.
 * Tidemark's own API, between brokers only (docs/adr/0052).
 */

const request = {
  transactions: array({
    topic: string,
    partition: int32,
    producerId: int64,
    producerEpoch: int16,
    /** Always −1, and ignored. It is part of the format that 0.7.0 reads. */
    lastTimestampMs: int64.default(-1),
    topicId: topicId.tagged(0),
    firstOffset: int64.default(-1).tagged(1),
    firstLeaderEpoch: int32.default(-1).tagged(2),
    lastLeaderEpoch: int32.default(-1).tagged(3),
    /** A lossy election may have discarded the transaction's marker. */
    isUnconfirmed: boolean.default(false).tagged(4),
  }),
  stamp: attemptStamp,
};

const response = {
  errorCode: int16,
  /** The partitions of `__transaction_state` that the coordinator has searched. */
  searchedPartitions: array(int32),
  /** One `Outcome` (broker/transactions/outcome-state.ts) for each transaction of the request. */
  outcomes: array(int8),
};

export type FindTxnOutcomesRequest = Infer<typeof request>;
export type FindTxnOutcomesResponse = Draft<typeof response>;

export const findTxnOutcomes = defineApi({
  key: 32_021,
  name: "FindTxnOutcomes",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
