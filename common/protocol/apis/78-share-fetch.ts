import { defineApi } from "../api.ts";
import { nodeEndpoints } from "../leader-hints.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int8, int16, int32, offset, partitionIndex, records, string, topicId } from "../schema.ts";
import { acknowledgementBatches, leaderNow } from "../share-fields.ts";

/*
 * ShareFetch (KIP-932): a member of a share group gets records that no other member has, and says what has become of
 * those that it had. v2 has strict numbers of records (KIP-1206) and renewed locks (KIP-1222).
 */

const request = {
  groupId: string.nullable().default(null),
  memberId: string.nullable(),
  /** 0 opens a session, -1 closes it; otherwise one more in each request. */
  shareSessionEpoch: int32,
  /** How long the broker may wait for `minBytes`. */
  maxWaitMs: int32,
  minBytes: int32,
  maxBytes: int32.default(0x7fff_ffff),
  /** The batch that reaches this number is given whole, unless `shareAcquireMode` is 1. */
  maxRecords: int32,
  /** Ranges of acquired records should have so many. */
  batchSize: int32,
  shareAcquireMode: int8.since(2).default(0).ignorable(),
  /** The request renews locks, and fetches nothing. */
  isRenewAck: boolean.since(2).default(false),
  topics: array({
    topicId,
    partitions: array({ partitionIndex, acknowledgementBatches }),
  }),
  /** Partitions to drop from the share session. */
  forgottenTopicsData: array({ topicId, partitions: array(partitionIndex) }),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable().default(null),
  /** The locks of acquired records end after so long. */
  acquisitionLockTimeoutMs: int32,
  responses: array({
    topicId,
    partitions: array({
      partitionIndex,
      errorCode: int16,
      errorMessage: string.nullable().default(null),
      /** What has become of the request's acknowledgements. */
      acknowledgeErrorCode: int16,
      acknowledgeErrorMessage: string.nullable().default(null),
      currentLeader: leaderNow,
      /** Empty, never null. */
      records: records.nullable(Number.POSITIVE_INFINITY),
      /** Which of the records the member has, both offsets included. */
      acquiredRecords: array({ firstOffset: offset, lastOffset: offset, deliveryCount: int16 }),
    }),
  }),
  /** Where the leaders named above listen. */
  nodeEndpoints,
};

export type ShareFetchRequest = Infer<typeof request>;
export type ShareFetchResponse = Draft<typeof response>;

export const shareFetch = defineApi({
  key: 78,
  name: "ShareFetch",
  versions: { min: 1, max: 2 },
  flexibleFrom: 0,
  request,
  response,
});
