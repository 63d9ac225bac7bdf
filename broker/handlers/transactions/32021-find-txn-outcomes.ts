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
 * Behaviour: the coordinator searches only the partitions that it has fully loaded and still leads, and lists them.
 */

async function respond(
  { transactions }: FindTxnOutcomesRequest,
  call: Call<FindTxnOutcomesResponse>,
  broker: BrokerContext,
): Promise<void> {
  if (call.listener !== NO_LISTENER) {
    return call.answer({ errorCode: kafkaErrors.CLUSTER_AUTHORIZATION_FAILED, searchedPartitions: [], outcomes: [] });
  }
  const { partitions } = broker.transactions;
  const codes = await Promise.all(partitions.map((one) => new Promise<number>((resolve) => one.whenNewest(resolve))));
  const searched = partitions.filter((partition, at) => codes[at] === 0 && partition.knowsAllIds);
  const states = searched.values().flatMap((partition) => partition.states());
  call.answer({
    errorCode: 0,
    searchedPartitions: searched.map(({ index }) => index),
    outcomes: outcomesOf(transactions, states),
  });
}

export const findTxnOutcomesHandler = handler(findTxnOutcomes, { served: { min: 0, max: 0 } }, respond);
