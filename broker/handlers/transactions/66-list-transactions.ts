import { kafkaErrors } from "#base/error-codes.ts";
import { LinearPattern } from "#base/linear-pattern.ts";
import type { ListedTransaction } from "../../transactions/transaction-partition.ts";
import { transactionStatuses } from "../../transactions/transaction-state.ts";
import {
  type ListTransactionsRequest,
  type ListTransactionsResponse,
  listTransactions,
} from "#protocol/apis/66-list-transactions.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";

/*
 * ListTransactions: 0–2. Each broker lists the transactional ids that it coordinates.
 *
 * Behaviour: COORDINATOR_LOAD_IN_PROGRESS while the broker still reads one of its partitions of `__transaction_state`.
 * Filters for states that Kafka does not have are named in the answer. A pattern is compared with whole ids, in a time
 * that grows with their length only; INVALID_REGULAR_EXPRESSION for one that is wrong, or too large for the ids.
 */

/** All that Kafka knows. The last two are never stored. */
const states: readonly string[] = [...transactionStatuses, "PrepareEpochFence", "Dead"];

async function list(
  request: ListTransactionsRequest,
  call: Call<ListTransactionsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { stateFilters, transactionalIdPattern } = request;
  const unknownStateFilters = stateFilters.filter((state) => !states.includes(state));
  const answer = (errorCode: number, found: readonly ListedTransaction[] = []): void =>
    call.answer({
      throttleTimeMs: 0,
      errorCode,
      unknownStateFilters,
      transactionStates: found.map(({ transactionalId, transaction: { producerId, status } }) => ({
        transactionalId,
        producerId,
        transactionState: status,
      })),
    });
  const { partitions } = broker.transactions;
  if (partitions.some(({ isLoaded }) => !isLoaded)) return answer(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS);
  // Kafka takes an empty pattern for none.
  const pattern = transactionalIdPattern ? LinearPattern.from(transactionalIdPattern) : ANY;
  if (pattern === null) return answer(kafkaErrors.INVALID_REGULAR_EXPRESSION);
  const isWanted = wantedBy(request, broker.clock.now());
  const found = partitions
    .flatMap((partition) => [...partition.list()])
    .filter((one) => isWanted(one) && call.sees("DESCRIBE", "TRANSACTIONAL_ID", one.transactionalId));
  if (pattern === ANY) return answer(0, found);
  const byId = new Map(found.map((one) => [one.transactionalId, one]));
  const matching = (await pattern.among([...byId.keys()], broker.clock))?.map((id) => byId.get(id)!);
  answer(matching === undefined ? kafkaErrors.INVALID_REGULAR_EXPRESSION : 0, matching);
}

const ANY = "any";

function wantedBy(
  { stateFilters, producerIdFilters, durationFilter }: ListTransactionsRequest,
  nowMs: number,
): (listed: ListedTransaction) => boolean {
  const wantedStates = new Set(stateFilters);
  const wantedIds = new Set(producerIdFilters);
  return ({ isExpiring, transaction: { status, producerId, startMs } }) =>
    !isExpiring &&
    (wantedStates.size === 0 || wantedStates.has(status)) &&
    (wantedIds.size === 0 || wantedIds.has(producerId)) &&
    (durationFilter < 0 || nowMs - startMs > durationFilter);
}

export const listTransactionsHandler = handler(listTransactions, { served: { min: 0, max: 2 } }, list);
