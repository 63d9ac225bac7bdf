import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int8, int16, int32, int64, partitionIndex, string, struct, topicId } from "../schema.ts";

/*
 * WriteTxnMarkers: the coordinator of a transaction tells the leaders of its partitions how it has ended. v1 is
 * flexible; v2 says which version of the protocol the transaction has (KIP-1228).
 */

/** Tidemark's own tag: see `MarkerStamp` (broker/replication/producers/marker-stamps-state.ts). */
const stamp = struct({
  /** −1: the marker has no stamp. */
  attempt: int64.default(-1),
  topicId,
  /** One for each of `partitionIndexes`. */
  leaderEpochs: array(int32),
}).tagged(10_000);

const request = {
  markers: array({
    producerId: int64,
    producerEpoch: int16,
    /** True: committed; false: aborted. */
    transactionResult: boolean,
    topics: array({ name: string, partitionIndexes: array(partitionIndex), stamp }),
    /** Leader epoch of the partition of `__transaction_state` that has the transaction. */
    coordinatorEpoch: int32,
    transactionVersion: int8.since(2).default(0).ignorable(),
    /** Tidemark's own tag: the leader responds only after all in-sync replicas have synced the marker. */
    mustSync: boolean.default(false).tagged(10_000),
  }),
};

/** Tidemark's own tag, sent only to brokers: see `WrittenMarker` (broker/transactions/written-markers.ts). */
const position = struct({
  topicId,
  firstOffset: int64.default(-1),
  firstLeaderEpoch: int32.default(-1),
  highWatermark: int64.default(-1),
  leaderEpoch: int32.default(-1),
}).tagged(10_000);

const response = {
  markers: array({
    producerId: int64,
    topics: array({ name: string, partitions: array({ partitionIndex, errorCode: int16, position }) }),
  }),
};

export type WriteTxnMarkersRequest = Infer<typeof request>;
export type WriteTxnMarkersResponse = Draft<typeof response>;

export const writeTxnMarkers = defineApi({
  key: 27,
  name: "WriteTxnMarkers",
  versions: { min: 1, max: 2 },
  flexibleFrom: 1,
  request,
  response,
});
