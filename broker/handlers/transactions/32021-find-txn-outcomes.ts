import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerContext } from "../../context/context.ts";
import { outcomesOf } from "../../transactions/outcome-state.ts";
import {
  type FindTxnOutcomesRequest,
  type FindTxnOutcomesResponse,
  findTxnOutcomes,
} from "#protocol/apis/32021-find-txn-outcomes.ts";
import { type Call, handler, NO_LISTENER } from "../handler.ts";

/*
 * FindTxnOutcomes: 0, only on the inter-broker port. ApiVersions does not list it.
 *
 * Behaviour: the coordinator searches the partitions that it has loaded and still leads. It lists those in which it
 * cannot have missed a transaction. NOT_COORDINATOR for an attempt that a later one has overtaken.
 */

async function respond(
  { transactions, stamp }: FindTxnOutcomesRequest,
  call: Call<FindTxnOutcomesResponse>,
  broker: BrokerContext,
): Promise<void> {
  if (call.listener !== NO_LISTENER) {
    return call.answer({ errorCode: kafkaErrors.CLUSTER_AUTHORIZATION_FAILED, searchedPartitions: [], outcomes: [] });
  }
  const { partitions, outcomeFence } = broker.transactions;
  outcomeFence.raise(stamp);
  const codes = await Promise.all(partitions.map((one) => new Promise<number>((resolve) => one.whenNewest(resolve))));
  if (outcomeFence.isStale(stamp)) {
    return call.answer({ errorCode: kafkaErrors.NOT_COORDINATOR, searchedPartitions: [], outcomes: [] });
  }
  const current = partitions.filter((_, at) => codes[at] === 0);
  const states = current.values().flatMap((partition) => partition.states());
  const { outcomes, ambiguous } = outcomesOf(transactions, states);
  for (const state of ambiguous) state.abort();
  call.answer({
    errorCode: 0,
    searchedPartitions: current.filter(({ knowsAllIds }) => knowsAllIds).map(({ index }) => index),
    outcomes,
  });
}

export const findTxnOutcomesHandler = handler(findTxnOutcomes, { served: { min: 0, max: 0 } }, respond);
