import { describe, expect, test } from "@jest/globals";
import { NO_BROKER_CONFIG } from "./config-values.ts";
import { effectiveGroupConfig } from "./group-config.ts";

describe("settings of a group", () => {
  test("without any they are Kafka's defaults", () => {
    expect(effectiveGroupConfig({}, NO_BROKER_CONFIG)).toEqual({
      consumerAssignmentIntervalMs: 1000,
      consumerHeartbeatIntervalMs: 5000,
      consumerSessionTimeoutMs: 45_000,
      shareAssignmentIntervalMs: 1000,
      shareAutoOffsetReset: "latest",
      shareDeadLetterCopyEnable: false,
      shareDeadLetterTopic: "",
      shareDeliveryCountLimit: 5,
      shareHeartbeatIntervalMs: 5000,
      shareIsolationLevel: "read_uncommitted",
      sharePartitionMaxRecordLocks: 2000,
      shareRecordLockDurationMs: 30_000,
      shareRenewAcknowledgeEnable: true,
      shareSessionTimeoutMs: 45_000,
    });
  });

  test("a group's own value wins over the broker's", () => {
    const layers = { ...NO_BROKER_CONFIG, static: { "group.consumer.session.timeout.ms": "50000" } };
    expect(effectiveGroupConfig({}, layers).consumerSessionTimeoutMs).toBe(50_000);
    const own = { "consumer.session.timeout.ms": "46000" };
    expect(effectiveGroupConfig(own, layers).consumerSessionTimeoutMs).toBe(46_000);
  });

  test("a value that the broker's limits have overtaken counts as the limit", () => {
    const layers = { ...NO_BROKER_CONFIG, static: { "group.share.max.record.lock.duration.ms": "30000" } };
    const own = { "share.record.lock.duration.ms": "40000" };
    expect(effectiveGroupConfig(own, layers).shareRecordLockDurationMs).toBe(30_000);
  });
});
