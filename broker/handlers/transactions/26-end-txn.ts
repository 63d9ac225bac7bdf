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
 *
 * Before v5, a request that its client has given up may end the next transaction. The coordinator closes the connection
 * of such a request if it can recognize it (`EndConnections`).
 */

const NEXT_EPOCH_SINCE = 5;
const FENCED_SINCE = 2;

function end(request: EndTxnRequest, call: Call<EndTxnResponse>, broker: BrokerContext): void {
  call.connection?.stallLimit?.cancel();
  const { transactionalId, producerId, producerEpoch, committed: isCommit } = request;
  const { apiVersion } = call.header;
  const version = apiVersion >= NEXT_EPOCH_SINCE ? 2 : 0;
  const producer = { producerId, producerEpoch };
  const event = { kind: "end", producer, isCommit, version } as const;
  const found = findTransactions({ broker, call, operation: "WRITE" }, transactionalId);
  const { endConnections, stalled } = broker.transactions;
  const watched = version < 2 ? call.connection : undefined;
  const isOwner =
    found.kind === "found" && found.partition.find(transactionalId)?.transaction.producerId === producerId;
  if (watched !== undefined && isOwner) {
    const at = { openedAtMs: watched.openedAtMs, nowMs: broker.clock.monotonic() };
    if (endConnections.shouldClose(producer, at)) {
      const message = "EndTxn on an older connection may be a late duplicate; closing the connection";
      broker.logger.info(message, { transactionalId, remote: watched.remote });
      return call.close();
    }
  }
  askTransactions(found, { transactionalId, event }, ({ errorCode, ...next }) => {
    if (errorCode === 0) stalled.onTransactionEnded(producerId);
    if (errorCode === 0 && watched !== undefined) endConnections.onEnded(producer, watched);
    call.answer({
      throttleTimeMs: 0,
      errorCode: errorForVersion(errorCode, { version: apiVersion, since: FENCED_SINCE }),
      ...next,
    });
  });
}

export const endTxnHandler = handler(endTxn, { served: { min: 0, max: 5 } }, end);
