import { kafkaErrors } from "#base/error-codes.ts";
import type { LogConfig } from "../../storage/log-config.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import type { ProducerGate } from "./producer-limit.ts";
import type { AppendOptions, AppendResult } from "../replica-answers.ts";
import type { Verification } from "./verification-state.ts";

/** Producers retry after this error. */
const TOO_MANY_PRODUCERS: AppendResult = { kind: "refused", errorCode: kafkaErrors.THROTTLING_QUOTA_EXCEEDED };

export interface AppendingPartition {
  readonly log: PartitionLog;
  readonly config: LogConfig;
  readonly producerLimit: ProducerGate;
  readonly leadership: { readonly verification: Verification } | null;
}

/** Checks a batch against what its leader knows of the producer. Null: append it. Otherwise the producer's result. */
export function checkProducer(to: AppendingPartition, batch: Uint8Array, options: AppendOptions): AppendResult | null {
  const { log, producerLimit } = to;
  if (producerLimit.isNear && !producerLimit.admits(log.producers, batch)) return TOO_MANY_PRODUCERS;
  const check = log.producers.check(batch, 0, options.transactionVersion);
  if (check.kind === "append") return null;
  if (check.kind === "refused") return check;
  if (check.kind === "duplicate") {
    const { kind, baseOffset, lastOffset, timestampMs } = check;
    const logAppendTimeMs = to.config.timestampType === "LogAppendTime" ? timestampMs : -1;
    return { kind, baseOffset, lastOffset, logAppendTimeMs, logStart: log.logStart };
  }
  const { verification } = to.leadership!;
  const guards = verification.size;
  const unverified = verification.begin(batch, options);
  producerLimit.count(verification.size - guards);
  return unverified;
}
