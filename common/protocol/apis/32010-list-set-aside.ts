import { defineApi } from "../api.ts";
import { array, int32, int64, leaderEpoch, offset, partitionIndex, string } from "../schema.ts";

/*
 * ListSetAside: lists the copies of possibly committed records on one broker. Tidemark's own API.
 */

const request = {
  /** Null: all topics. */
  topic: string.nullable(),
};

const response = {
  throttleTimeMs: int32,
  copies: array({
    id: string,
    /** The topic id if the metadata has no such topic. */
    topic: string,
    partition: partitionIndex,
    from: offset,
    /** Exclusive; −1 if unknown. */
    to: offset,
    /** The leader epochs of the records before `from` and before `to`; −1 if unknown. */
    epochBefore: leaderEpoch,
    lastEpoch: leaderEpoch,
    sizeBytes: int64,
    reason: string,
    atMs: int64,
    /** −1: the copy stays until it is released. */
    expiresAtMs: int64,
  }),
};

export const listSetAside = defineApi({
  key: 32_010,
  name: "ListSetAside",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
