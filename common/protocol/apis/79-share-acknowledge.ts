import { defineApi } from "../api.ts";
import { nodeEndpoints } from "../leader-hints.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int16, int32, partitionIndex, string, topicId } from "../schema.ts";
import { acknowledgementBatches, leaderNow } from "../share-fields.ts";

/*
 * ShareAcknowledge (KIP-932): a member of a share group says what has become of the records that it had. v2 has renewed
 * locks (KIP-1222).
 */

const request = {
  groupId: string.nullable().default(null),
  memberId: string.nullable(),
  /** -1 closes the session; otherwise one more in each request. */
  shareSessionEpoch: int32,
  isRenewAck: boolean.since(2).default(false),
  topics: array({
    topicId,
    partitions: array({ partitionIndex, acknowledgementBatches }),
  }),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable().default(null),
  /** The locks of acquired records end after so long. */
  acquisitionLockTimeoutMs: int32.since(2).ignorable(),
  responses: array({
    topicId,
    partitions: array({
      partitionIndex,
      errorCode: int16,
      errorMessage: string.nullable().default(null),
      currentLeader: leaderNow,
    }),
  }),
  /** Where the leaders named above listen. */
  nodeEndpoints,
};

export type ShareAcknowledgeRequest = Infer<typeof request>;
export type ShareAcknowledgeResponse = Draft<typeof response>;

export const shareAcknowledge = defineApi({
  key: 79,
  name: "ShareAcknowledge",
  versions: { min: 1, max: 2 },
  flexibleFrom: 0,
  request,
  response,
});
