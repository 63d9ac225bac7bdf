import { kafkaErrors } from "#base/error-codes.ts";
import type { Producer } from "../../transactions/transaction-state.ts";
import {
  type InitProducerIdRequest,
  type InitProducerIdResponse,
  initProducerId,
} from "#protocol/apis/22-init-producer-id.ts";
import { isAllowedOnCluster } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { askTransactions, findTransactions, errorForVersion } from "./transaction-calls.ts";

/*
 * InitProducerId: 0–5.
 *
 * Behaviour: without a transactional id, every request gets a new producer id with epoch 0, even if it includes an
 * earlier id. While this broker has no ids left and no controller, the producer gets COORDINATOR_LOAD_IN_PROGRESS and
 * retries.
 *
 * With a transactional id, the coordinator responds: the producer gets the next epoch, which fences the previous
 * producer. An open transaction is aborted first. A new transactional id gets THROTTLING_QUOTA_EXCEEDED while the
 * coordinator is at its limit.
 *
 * Not supported: two-phase commit (v6).
 */

const NOT_GIVEN = -1;
const FENCED_SINCE = 4;

async function init(
  request: InitProducerIdRequest,
  call: Call<InitProducerIdResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { transactionalId } = request;
  if (transactionalId !== null) return initTransactional({ ...request, transactionalId }, call, broker);
  // Producers are idempotent by default: permission to write to any topic is enough (KIP-679).
  if (!isAllowedOnCluster(call, "IDEMPOTENT_WRITE") && !call.mayAny("WRITE", "TOPIC")) {
    return call.answer(refusal(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED));
  }
  const producerId = await broker.producerIds.take();
  if (producerId === null) return call.answer(refusal(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS));
  call.answer({ throttleTimeMs: 0, errorCode: 0, producerId, producerEpoch: 0 });
}

function initTransactional(
  request: InitProducerIdRequest & { readonly transactionalId: string },
  call: Call<InitProducerIdResponse>,
  broker: BrokerContext,
): void {
  const { transactionalId, transactionTimeoutMs: timeoutMs } = request;
  const found = findTransactions({ broker, call, operation: "WRITE" }, transactionalId);
  if (found.kind === "refused") return call.answer(refusal(found.errorCode));
  const expected = expectedOf(request);
  if (expected === "half") return call.answer(refusal(kafkaErrors.INVALID_REQUEST));
  if (timeoutMs <= 0 || timeoutMs > broker.config().transactionMaxTimeoutMs) {
    return call.answer(refusal(kafkaErrors.INVALID_TRANSACTION_TIMEOUT));
  }
  const { apiVersion: version } = call.header;
  const event = { kind: "init", timeoutMs, expected } as const;
  askTransactions(found, { transactionalId, event }, ({ errorCode, ...producer }) => {
    if (errorCode === 0 && call.connection?.isLibrdkafka === true) {
      if (expected === null) broker.transactions.stalled.onStarted(producer.producerId);
      else broker.transactions.stalled.onTransactionEnded(producer.producerId);
    }
    call.answer({
      throttleTimeMs: 0,
      errorCode: errorForVersion(errorCode, { version, since: FENCED_SINCE }),
      ...(errorCode === 0 ? producer : NO_PRODUCER),
    });
  });
}

/** The producer's previous id and epoch; null when the request has none. */
function expectedOf({ producerId, producerEpoch }: InitProducerIdRequest): Producer | null | "half" {
  if (producerId === NOT_GIVEN && producerEpoch === NOT_GIVEN) return null;
  return producerId === NOT_GIVEN || producerEpoch === NOT_GIVEN ? "half" : { producerId, producerEpoch };
}

const NO_PRODUCER = { producerId: NOT_GIVEN, producerEpoch: NOT_GIVEN };

const refusal = (errorCode: number): InitProducerIdResponse => ({ throttleTimeMs: 0, errorCode, ...NO_PRODUCER });

export const initProducerIdHandler = handler(initProducerId, { served: { min: 0, max: 5 } }, init);
