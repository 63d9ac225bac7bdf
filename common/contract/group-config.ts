import { assert } from "../base/assert.ts";
import { isTrue, saturated } from "./config-text.ts";
import type { BrokerConfigLayers, ConfigMap } from "./config-values.ts";
import { groupValue } from "./group-limits.ts";
import { DEAD_LETTER_COPY_KEY, DEAD_LETTER_TOPIC_KEY } from "./keys/dead-letter-keys.ts";
import { type OffsetReset, offsetResetOf } from "./offset-reset.ts";

/** The configuration in force for a consumer group of KIP-848 or a share group. */
export interface GroupConfig {
  readonly consumerAssignmentIntervalMs: number;
  readonly consumerHeartbeatIntervalMs: number;
  readonly consumerSessionTimeoutMs: number;
  readonly shareAssignmentIntervalMs: number;
  readonly shareAutoOffsetReset: OffsetReset;
  readonly shareDeadLetterCopyEnable: boolean;
  /** "" without a dead-letter topic. */
  readonly shareDeadLetterTopic: string;
  readonly shareDeliveryCountLimit: number;
  readonly shareHeartbeatIntervalMs: number;
  readonly shareIsolationLevel: "read_uncommitted" | "read_committed";
  readonly sharePartitionMaxRecordLocks: number;
  readonly shareRecordLockDurationMs: number;
  readonly shareRenewAcknowledgeEnable: boolean;
  readonly shareSessionTimeoutMs: number;
}

export function effectiveGroupConfig(group: ConfigMap, layers: BrokerConfigLayers): GroupConfig {
  const text = (name: string): string => groupValue(name, group, layers);
  const number = (name: string): number => saturated(text(name));
  const reset = offsetResetOf(text("share.auto.offset.reset"));
  assert(reset !== null, "share.auto.offset.reset was validated");
  return {
    consumerAssignmentIntervalMs: number("consumer.assignment.interval.ms"),
    consumerHeartbeatIntervalMs: number("consumer.heartbeat.interval.ms"),
    consumerSessionTimeoutMs: number("consumer.session.timeout.ms"),
    shareAssignmentIntervalMs: number("share.assignment.interval.ms"),
    shareAutoOffsetReset: reset,
    shareDeadLetterCopyEnable: isTrue(text(DEAD_LETTER_COPY_KEY)),
    shareDeadLetterTopic: text(DEAD_LETTER_TOPIC_KEY),
    shareDeliveryCountLimit: number("share.delivery.count.limit"),
    shareHeartbeatIntervalMs: number("share.heartbeat.interval.ms"),
    shareIsolationLevel: text("share.isolation.level") === "read_committed" ? "read_committed" : "read_uncommitted",
    sharePartitionMaxRecordLocks: number("share.partition.max.record.locks"),
    shareRecordLockDurationMs: number("share.record.lock.duration.ms"),
    shareRenewAcknowledgeEnable: isTrue(text("share.renew.acknowledge.enable")),
    shareSessionTimeoutMs: number("share.session.timeout.ms"),
  };
}
