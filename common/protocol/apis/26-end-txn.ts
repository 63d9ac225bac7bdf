import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { boolean, int16, int32, int64, string } from "../schema.ts";

/*
 * EndTxn: commits or aborts a transaction. v2 can say PRODUCER_FENCED; v3 is flexible; v4 can say
 * TRANSACTION_ABORTABLE; from v5 on each end gives the producer its next epoch (KIP-890).
 */

const request = { transactionalId: string, producerId: int64, producerEpoch: int16, committed: boolean };

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  /** For the producer's next transaction. */
  producerId: int64.since(5).default(-1).ignorable(),
  producerEpoch: int16.since(5).default(-1).ignorable(),
};

export type EndTxnRequest = Infer<typeof request>;
export type EndTxnResponse = Draft<typeof response>;

export const endTxn = defineApi({
  key: 26,
  name: "EndTxn",
  versions: { min: 0, max: 5 },
  flexibleFrom: 3,
  request,
  response,
});
