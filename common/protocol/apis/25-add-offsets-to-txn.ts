import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { int16, int32, int64, string } from "../schema.ts";

/*
 * AddOffsetsToTxn: says that a transaction will commit offsets of a group. v2 can say PRODUCER_FENCED; v3 is flexible;
 * v4 can say TRANSACTION_ABORTABLE (KIP-890).
 */

const request = { transactionalId: string, producerId: int64, producerEpoch: int16, groupId: string };

const response = { throttleTimeMs: int32, errorCode: int16 };

export type AddOffsetsToTxnRequest = Infer<typeof request>;
export type AddOffsetsToTxnResponse = Draft<typeof response>;

export const addOffsetsToTxn = defineApi({
  key: 25,
  name: "AddOffsetsToTxn",
  versions: { min: 0, max: 4 },
  flexibleFrom: 3,
  request,
  response,
});
