import { kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex, TopicId } from "#base/ids.ts";
import type { TopicConfig } from "#contract/config-values.ts";
import type { TopicRow } from "#contract/rows.ts";
import { isOverBudget } from "#contract/tenant-storage.ts";
import type { BatchFault } from "#protocol/records/record-batch-validation.ts";
import { baseSequenceOf, producerIdOf } from "#protocol/records/record-batch.ts";
import type { BrokerContext } from "../../context/context.ts";
import { acceptsTombstones, BUDGET_FAULT, chargeBudget, UNKNOWN_PRODUCER_FAULT } from "../../quotas/storage-budget.ts";
import type { HostedReplica } from "../../replication/hosted-replica.ts";
import type { Rejection } from "../../replication/replica-answers.ts";
import { type Call, NO_LISTENER } from "../handler.ts";

/** A request up to this size may be a view on the socket's buffer, which the next read overwrites. */
export const SHARED_BYTES_MAX = 16 * 1024;

/** Copies a batch that may be a view on the socket's buffer, so that it stays valid after the next read. */
export const retained = (batch: Uint8Array): Uint8Array =>
  batch.length > SHARED_BYTES_MAX ? batch : new Uint8Array(batch);

/** Null if every in-sync replica has disk space for the append. Throttles the client while one has little. */
export function diskRejection(
  { space, image, brokerId }: BrokerContext,
  call: Call<unknown>,
  append: { readonly topicId: TopicId; readonly partition: PartitionIndex; readonly sizeBytes: number },
): Required<Rejection> | null {
  const found = space.shortageOf(image.partition(append.topicId, append.partition)?.isr ?? []);
  if (found === null) return null;
  if (found.shortage === "slowed") {
    call.throttleFor(space.charge(append.sizeBytes));
    return null;
  }
  const whose = `the disk of broker ${found.broker}`;
  const { lacksInodes = false } = (found.broker === brokerId ? space : image.broker(found.broker)) ?? {};
  const state = lacksInodes ? "out of inodes" : "full";
  const errorMessage = `${whose} is nearly ${state}; produce requests are rejected until space is freed`;
  return { kind: "refused", errorCode: kafkaErrors.KAFKA_STORAGE_ERROR, errorMessage };
}

interface BudgetedAppend {
  readonly topic: TopicRow;
  readonly config: TopicConfig;
  readonly replica: HostedReplica;
  readonly batch: Uint8Array;
}

/**
 * Null if the storage budget admits a valid batch for a limited topic. Throttles the client if so. Above the budget,
 * the validation has rejected a compacted topic's batches that have other records than tombstones.
 */
export function budgetFault(
  { quotas }: BrokerContext,
  call: Call<unknown>,
  { topic, config, replica, batch }: BudgetedAppend,
): BatchFault | null {
  if (isOverBudget(topic)) {
    if (!config.isCompacted || !acceptsTombstones(quotas, topic)) return BUDGET_FAULT;
    if (mayOvertake(replica, batch)) return UNKNOWN_PRODUCER_FAULT;
  } else if (call.listener === NO_LISTENER) {
    // Connections between brokers are never throttled: the sender of HTTP records or dead letters charges them.
    return null;
  }
  call.throttleFor(chargeBudget(quotas, topic, batch.length));
  return null;
}

/**
 * A log lets an unknown producer start at any sequence, so its tombstones could overtake a batch that was rejected and
 * will be retried. The log itself rejects a known producer's new epoch unless it starts at sequence 0.
 */
function mayOvertake({ log }: HostedReplica, batch: Uint8Array): boolean {
  const producerId = producerIdOf(batch, 0);
  return producerId >= 0 && baseSequenceOf(batch, 0) > 0 && !log.producers.has(producerId);
}
