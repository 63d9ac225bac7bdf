import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int16, int64, partitionIndex, string } from "../schema.ts";

/*
 * SyncTxnPartitions: before a commit, the transaction coordinator has a leader sync the transaction's partitions.
 * Tidemark's own API, between brokers only (docs/adr/0052).
 */

const request = {
  transactionAgeMs: int64,
  topics: array({ name: string, partitions: array(partitionIndex) }),
};

const response = {
  /** The first error of any partition. */
  errorCode: int16,
  /** A partition had a possibly lossy election while the transaction was open. */
  mayLackRecords: boolean,
};

export type SyncTxnPartitionsRequest = Infer<typeof request>;
export type SyncTxnPartitionsResponse = Draft<typeof response>;

export const syncTxnPartitions = defineApi({
  key: 32_020,
  name: "SyncTxnPartitions",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
