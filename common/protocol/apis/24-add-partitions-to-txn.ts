import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int16, int32, int64, partitionIndex, string } from "../schema.ts";

/*
 * AddPartitionsToTxn: adds partitions to an open transaction. v2 can say PRODUCER_FENCED; v3 is flexible; v4 is for
 * brokers: several transactions at once, and partitions that are only looked for (KIP-890); v5 can say
 * TRANSACTION_ABORTABLE.
 */

const topic = { name: string, partitions: array(partitionIndex) };

const request = {
  transactions: array({
    transactionalId: string,
    producerId: int64,
    producerEpoch: int16,
    /** Nothing is added: the answer says which partitions the transaction has. */
    verifyOnly: boolean.default(false),
    topics: array(topic),
  }).since(4),
  v3AndBelowTransactionalId: string.until(3),
  v3AndBelowProducerId: int64.until(3),
  v3AndBelowProducerEpoch: int16.until(3),
  v3AndBelowTopics: array(topic).until(3),
};

const topicResult = {
  name: string,
  resultsByPartition: array({ partitionIndex, partitionErrorCode: int16 }),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16.since(4).ignorable(),
  resultsByTransaction: array({ transactionalId: string, topicResults: array(topicResult) }).since(4),
  resultsByTopicV3AndBelow: array(topicResult).until(3),
};

export type AddPartitionsToTxnRequest = Infer<typeof request>;
export type AddPartitionsToTxnResponse = Draft<typeof response>;

export const addPartitionsToTxn = defineApi({
  key: 24,
  name: "AddPartitionsToTxn",
  versions: { min: 0, max: 5 },
  flexibleFrom: 3,
  request,
  response,
});
