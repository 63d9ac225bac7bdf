import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int32, int64, leaderEpoch, offset, partitionIndex, string, topicId } from "../schema.ts";

/*
 * DescribeMirror: returns the mirrored and promoted topics, and the progress of the mirrored partitions that the broker
 * leads. Tidemark's own API, which requires only `Describe` on the topics. Rows are those of common/contract/mirror.ts,
 * as JSON. Version 0 also returns a topic's `stall` as its `failure`.
 */

const request = {
  /** Null asks for all topics. */
  topics: array(string).nullable(),
};

const response = {
  throttleTimeMs: int32,
  /** The topics that are mirrored, or that exist and were promoted. */
  topics: array({
    name: string,
    topicId,
    partitionCount: int32,
    /** A `TopicMirror`; null after the promotion. */
    mirror: string.nullable(),
    /** The source's settings in `TopicRow.copiedConfig`. */
    copiedConfig: string,
    ledPartitions: array({
      partition: partitionIndex,
      leaderEpoch,
      logStart: offset,
      logEnd: offset,
      highWatermark: offset,
      /** −1 until this leader has had a heartbeat. */
      sourceHighWatermark: offset,
      /** The offsets that the source has and that are not committed here; −1 without a heartbeat. */
      lagRecords: int64,
      /** For how long the source has had the first record that is not committed here; −1 without a heartbeat. */
      lagMs: int64,
      /** The time since the last heartbeat; without one, since this broker began to lead the mirrored partition. */
      heartbeatAgeMs: int64,
      hasOpenTransaction: boolean,
    }),
    /** By partition, the log end after the markers of the promotion. Empty before it. */
    closedEnds: array(offset).default([]).tagged(0),
    /** The topic's own `flush.messages`; empty if it has none. Null if this broker or its controller cannot copy it. */
    flushMessages: string.nullable().default(null).tagged(1),
  }),
  /** Each is a `PromotionRow`. Its topic may have been deleted. */
  promotions: array(string),
  /** This broker's `AuthorizationState`. Null from a broker of 0.7.0. */
  authorization: string.nullable().default(null).tagged(0),
};

export type DescribeMirrorRequest = Infer<typeof request>;
export type DescribeMirrorResponse = Draft<typeof response>;

export const describeMirror = defineApi({
  key: 32_052,
  name: "DescribeMirror",
  versions: { min: 0, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
