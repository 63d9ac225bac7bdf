import { array, brokerId, int8, leaderEpoch, offset, struct } from "./schema.ts";

/** What a member of a share group says of the records that it had (KIP-932). Both offsets belong to the batch. */
export const acknowledgementBatches = array({
  firstOffset: offset,
  lastOffset: offset,
  /** One for all records, or one for each: 0 gap, 1 accept, 2 release, 3 reject, 4 renew. */
  acknowledgeTypes: array(int8),
});

/** The new leader of a partition, beside an error that says that the leader has changed; else −1 and −1. */
export const leaderNow = struct({ leaderId: brokerId, leaderEpoch });
