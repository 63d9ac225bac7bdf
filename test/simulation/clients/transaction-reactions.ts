import { isRetriableCode, kafkaErrors as codes } from "#base/error-codes.ts";

/**
 * What a producer does after an answer: goes on; asks again; asks whoever is responsible by now; aborts its transaction
 * and begins another; or ends, since nothing that it does counts any more.
 */
export type Reaction = "done" | "again" | "elsewhere" | "abort" | "over";

export type TransactionRequest =
  "InitProducerId" | "AddPartitionsToTxn" | "AddOffsetsToTxn" | "TxnOffsetCommit" | "EndTxn" | "Produce";

interface Rules {
  readonly again: readonly number[];
  readonly elsewhere: readonly number[];
  readonly abort: readonly number[];
  readonly over: readonly number[];
  readonly rest: Reaction;
}

const {
  COORDINATOR_LOAD_IN_PROGRESS: LOADING,
  CONCURRENT_TRANSACTIONS: CONCURRENT,
  COORDINATOR_NOT_AVAILABLE: NOT_AVAILABLE,
  NOT_COORDINATOR,
  UNKNOWN_TOPIC_OR_PARTITION: UNKNOWN_PARTITION,
  TRANSACTION_ABORTABLE: ABORTABLE,
  INVALID_PRODUCER_EPOCH: INVALID_EPOCH,
  PRODUCER_FENCED: FENCED,
  INVALID_TXN_STATE: INVALID_STATE,
  INVALID_PRODUCER_ID_MAPPING: INVALID_MAPPING,
} = codes;
const MOVED = [NOT_AVAILABLE, NOT_COORDINATOR];

/** As Kafka's Java client reacts, release 4.4. */
const rules: Readonly<Record<TransactionRequest, Rules>> = {
  InitProducerId: { again: [LOADING, CONCURRENT], elsewhere: MOVED, abort: [], over: [], rest: "over" },
  AddPartitionsToTxn: {
    again: [UNKNOWN_PARTITION, LOADING, CONCURRENT],
    elsewhere: MOVED,
    abort: [],
    over: [INVALID_EPOCH, INVALID_STATE, INVALID_MAPPING, FENCED],
    rest: "abort",
  },
  AddOffsetsToTxn: {
    again: [LOADING, CONCURRENT],
    elsewhere: MOVED,
    abort: [codes.UNKNOWN_PRODUCER_ID, ABORTABLE],
    over: [],
    rest: "over",
  },
  TxnOffsetCommit: {
    again: [UNKNOWN_PARTITION, LOADING, CONCURRENT],
    elsewhere: [...MOVED, codes.REQUEST_TIMED_OUT],
    abort: [codes.ILLEGAL_GENERATION, codes.UNKNOWN_MEMBER_ID, codes.FENCED_INSTANCE_ID, ABORTABLE],
    over: [],
    rest: "over",
  },
  EndTxn: {
    again: [LOADING, CONCURRENT],
    elsewhere: MOVED,
    abort: [codes.UNKNOWN_PRODUCER_ID, ABORTABLE],
    over: [],
    rest: "over",
  },
  Produce: {
    again: [CONCURRENT],
    elsewhere: [],
    abort: [],
    over: [codes.UNSUPPORTED_VERSION, INVALID_MAPPING, FENCED],
    rest: "abort",
  },
};

export function reactionTo(request: TransactionRequest, errorCode: number): Reaction {
  const { again, elsewhere, abort, over, rest } = rules[request];
  if (errorCode === 0) return "done";
  if (request === "Produce" && errorCode === codes.DUPLICATE_SEQUENCE_NUMBER) return "done";
  if (again.includes(errorCode)) return "again";
  if (elsewhere.includes(errorCode)) return "elsewhere";
  if (abort.includes(errorCode)) return "abort";
  if (over.includes(errorCode)) return "over";
  const mayAsk = request === "Produce" || request === "InitProducerId";
  return mayAsk && isRetriableCode(errorCode) ? "elsewhere" : rest;
}
