import { sleep } from "#base/clock.ts";
import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import type { Participation } from "../../transactions/participation.ts";
import type { ProduceRequest } from "#protocol/apis/00-produce.ts";
import {
  BATCH_HEADER_BYTES,
  isTransactional,
  MAGIC_V2,
  magicOf,
  producerEpochOf,
  producerIdOf,
} from "#protocol/records/record-batch.ts";
import type { BrokerContext } from "../../context/context.ts";

/** First version whose clients support TRANSACTION_ABORTABLE. */
const ABORTABLE_SINCE = 11;
/** First version whose batches add their partitions to the transaction (KIP-890). Older clients add them first. */
const ADDING_SINCE = 12;
/** The backoff before a retry, like Kafka's `add.partitions.to.txn.retry.backoff.ms`. */
const RETRY_BACKOFF_MS = 20;
/** Like Kafka's `add.partitions.to.txn.retry.backoff.max.ms`. */
const RETRY_BACKOFF_MS_MAX = 100;

/** The producer of the transactional batches, or the error with which the entire request is rejected. */
interface Writer {
  readonly errorCode: number;
  /** Null when the request has no transactional batch. */
  readonly producer: { readonly id: number; readonly epoch: number } | null;
}

const NO_WRITER: Writer = { errorCode: 0, producer: null };

/** An empty transactional id means none: brod sends it with every non-transactional request. */
export const transactionalIdOf = ({ transactionalId }: ProduceRequest): string | null =>
  transactionalId === "" ? null : transactionalId;

/**
 * The producer of a request's transactional batches. They require a transactional id, and must all belong to one
 * producer; otherwise Kafka rejects the entire request. The request may contain non-transactional batches too.
 */
export function writerOf(request: ProduceRequest): Writer {
  let writer = NO_WRITER;
  for (const { partitionData } of request.topicData) {
    for (const { records } of partitionData) {
      if (records === null || records.length < BATCH_HEADER_BYTES || !isTransactional(records, 0)) continue;
      // Older message formats have other fields at that position. They are rejected later.
      if (magicOf(records, 0) !== MAGIC_V2) continue;
      if (transactionalIdOf(request) === null) return refused(kafkaErrors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
      const [id, epoch] = [producerIdOf(records, 0), producerEpochOf(records, 0)];
      const { producer } = writer;
      if (producer === null) writer = { errorCode: 0, producer: { id, epoch } };
      else if (producer.id !== id || producer.epoch !== epoch) return refused(kafkaErrors.INVALID_PRODUCER_ID_MAPPING);
    }
  }
  return writer;
}

const refused = (errorCode: number): Writer => ({ errorCode, producer: null });

/** The transaction that a produce request continues, and the requests to its coordinator. */
export class ProduceTransaction {
  readonly #broker: BrokerContext;
  readonly #apiVersion: number;
  readonly #who: Omit<Participation, "partitions">;

  constructor(
    broker: BrokerContext,
    of: { apiVersion: number; transactionalId: string; producer: { id: number; epoch: number } },
  ) {
    const { apiVersion, transactionalId, producer } = of;
    this.#broker = broker;
    this.#apiVersion = apiVersion;
    this.#who = {
      transactionalId,
      producerId: producer.id,
      producerEpoch: producer.epoch,
      mayAdd: apiVersion >= ADDING_SINCE,
    };
  }

  /** The level of Kafka's feature `transaction.version` that the producer uses. */
  get version(): number {
    return this.#who.mayAdd ? 2 : 1;
  }

  /**
   * The coordinator's error code for each partition, in the same order; 0 if the partition is in the transaction.
   *
   * Newer clients start a transaction while the previous one is still completing, which takes a moment. A retry here
   * costs less than having the client resend its records.
   */
  async ask(partitions: Participation["partitions"]): Promise<readonly number[]> {
    const { clock, transactions } = this.#broker;
    const endMs = clock.monotonic() + RETRY_BACKOFF_MS_MAX;
    for (;;) {
      const codes = await transactions.takePart({ ...this.#who, partitions });
      const isTooEarly = this.#who.mayAdd && codes.includes(kafkaErrors.CONCURRENT_TRANSACTIONS);
      if (!isTooEarly || clock.monotonic() >= endMs) return codes;
      await sleep(clock, RETRY_BACKOFF_MS);
    }
  }

  /** Maps the coordinator's error code to the producer's error. Source: KIP-890 and Kafka's ReplicaManager. */
  refusalFor(code: number): { errorCode: number; errorMessage: string | null } {
    switch (code) {
      case kafkaErrors.PRODUCER_FENCED:
        return { errorCode: kafkaErrors.INVALID_PRODUCER_EPOCH, errorMessage: null };
      case kafkaErrors.TRANSACTION_ABORTABLE: {
        const errorCode = this.#apiVersion >= ABORTABLE_SINCE ? code : kafkaErrors.INVALID_TXN_STATE;
        return { errorCode, errorMessage: "the partition is not in the producer's transaction" };
      }
      case kafkaErrors.CONCURRENT_TRANSACTIONS:
        return this.#who.mayAdd ? { errorCode: code, errorMessage: null } : retriable(code);
      case kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS:
      case kafkaErrors.COORDINATOR_NOT_AVAILABLE:
      case kafkaErrors.NOT_COORDINATOR:
      // Another partition of the request was rejected, so this partition was not checked.
      case kafkaErrors.OPERATION_NOT_ATTEMPTED:
        return retriable(code);
      default:
        return { errorCode: code, errorMessage: null };
    }
  }
}

/** NOT_ENOUGH_REPLICAS is used because every client retries it without refreshing its metadata first. */
const retriable = (code: number): { errorCode: number; errorMessage: string } => ({
  errorCode: kafkaErrors.NOT_ENOUGH_REPLICAS,
  errorMessage: `the transaction coordinator cannot verify the transaction yet: ${kafkaErrorName(code)}`,
});
