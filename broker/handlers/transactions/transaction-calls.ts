import { kafkaErrors } from "#base/error-codes.ts";
import type { FoundTransactions } from "../../transactions/coordinator.ts";
import type { TransactionRequest } from "../../transactions/transaction-partition.ts";
import type { TransactionAnswer } from "../../transactions/transaction-state.ts";
import type { Purpose } from "../shared/leaders.ts";

/** The partition of `__transaction_state` that has an id, or Kafka's error code when this broker does not lead it. */
export function findTransactions({ broker, call, operation }: Purpose, transactionalId: string): FoundTransactions {
  if (!call.may(operation, "TRANSACTIONAL_ID", transactionalId)) {
    return { kind: "refused", errorCode: kafkaErrors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED };
  }
  if (transactionalId === "") return { kind: "refused", errorCode: kafkaErrors.INVALID_REQUEST };
  return broker.transactions.find(transactionalId);
}

/** Has the coordinator decide on a client's request. */
export function askTransactions(
  found: FoundTransactions,
  { transactionalId, event }: { transactionalId: string; event: TransactionRequest },
  reply: (answer: TransactionAnswer) => void,
): void {
  if (found.kind === "refused") reply({ errorCode: found.errorCode, producerId: -1, producerEpoch: -1 });
  else found.partition.ask(transactionalId, event, { waitsForMarkers: true, reply });
}

/** Maps the error code for versions before `since`, whose clients do not know PRODUCER_FENCED. */
export const errorForVersion = (errorCode: number, { version, since }: { version: number; since: number }): number =>
  errorCode === kafkaErrors.PRODUCER_FENCED && version < since ? kafkaErrors.INVALID_PRODUCER_EPOCH : errorCode;
