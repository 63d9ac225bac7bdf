import { type EndTxnRequest, type EndTxnResponse, endTxn } from "#protocol/apis/26-end-txn.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { askTransactions, findTransactions, errorForVersion } from "./transaction-calls.ts";

/*
 * EndTxn: 0–5, at the coordinator of the transactional id.
 *
 * Behaviour: the coordinator responds as soon as the outcome is committed to `__transaction_state`: from then on it is
 * final. The partitions get their markers afterwards. From v5 (transaction version 2), the response has the producer's
 * next epoch, or its next producer id when the epochs are exhausted.
 */

const NEXT_EPOCH_SINCE = 5;
const FENCED_SINCE = 2;

function end(request: EndTxnRequest, call: Call<EndTxnResponse>, broker: BrokerContext): void {
  call.connection?.stallLimit?.cancel();
  const { transactionalId, producerId, producerEpoch, committed: isCommit } = request;
  const { apiVersion } = call.header;
  const version = apiVersion >= NEXT_EPOCH_SINCE ? 2 : 0;
  const event = { kind: "end", producer: { producerId, producerEpoch }, isCommit, version } as const;
  const found = findTransactions({ broker, call, operation: "WRITE" }, transactionalId);
  askTransactions(found, { transactionalId, event }, ({ errorCode, ...next }) => {
    if (errorCode === 0) broker.transactions.stalled.onTransactionEnded(producerId);
    call.answer({
      throttleTimeMs: 0,
      errorCode: errorForVersion(errorCode, { version: apiVersion, since: FENCED_SINCE }),
      ...next,
    });
  });
}

export const endTxnHandler = handler(endTxn, { served: { min: 0, max: 5 } }, end);
