import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int16, int32, int64, string } from "../schema.ts";

/*
 * ListTransactions (KIP-664), of the coordinator that is asked. v1 filters by duration (KIP-994), v2 by a pattern.
 */

const request = {
  stateFilters: array(string),
  producerIdFilters: array(int64),
  /** Only those that run longer; -1: all. */
  durationFilter: int64.since(1).default(-1),
  transactionalIdPattern: string.since(2).nullable().default(null),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  unknownStateFilters: array(string),
  transactionStates: array({ transactionalId: string, producerId: int64, transactionState: string }),
};

export type ListTransactionsRequest = Infer<typeof request>;
export type ListTransactionsResponse = Draft<typeof response>;

export const listTransactions = defineApi({
  key: 66,
  name: "ListTransactions",
  versions: { min: 0, max: 2 },
  flexibleFrom: 0,
  request,
  response,
});
