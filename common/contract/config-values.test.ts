import { describe, expect, test } from "@jest/globals";
import { effectiveBrokerConfig, effectiveTopicConfig, NO_BROKER_CONFIG } from "./config-values.ts";

describe("values in force", () => {
  test("without settings they are Kafka's defaults, except that every record is synced", () => {
    const topic = effectiveTopicConfig({}, NO_BROKER_CONFIG);
    expect(topic.retentionMs).toBe(7 * 24 * 3_600_000);
    expect(topic.segmentBytes).toBe(2 ** 30);
    expect(topic.maxMessageBytes).toBe(1_048_588);
    expect(topic.flushMessages).toBe(1);
    expect(topic.timestampType).toBe("CreateTime");
    expect(effectiveBrokerConfig(NO_BROKER_CONFIG).socketRequestMaxBytes).toBe(104_857_600);
  });

  test("a topic's own value wins, then one broker's, then all brokers', then what they were started with", () => {
    const layers = {
      broker: { "message.max.bytes": "4" },
      cluster: { "message.max.bytes": "3", "log.segment.bytes": "3333" },
      static: { "message.max.bytes": "2", "log.segment.bytes": "2222", "log.index.interval.bytes": "22" },
    };
    const topic = effectiveTopicConfig({ "max.message.bytes": "5" }, layers);
    expect(topic).toMatchObject({ maxMessageBytes: 5, segmentBytes: 3333, indexIntervalBytes: 22 });
    expect(effectiveTopicConfig({}, layers).maxMessageBytes).toBe(4);
  });

  test("retention in hours and minutes counts only while the finer unit is silent", () => {
    const of = (config: Record<string, string>) =>
      effectiveTopicConfig({}, { ...NO_BROKER_CONFIG, static: config }).retentionMs;
    expect(of({ "log.retention.hours": "2" })).toBe(7_200_000);
    expect(of({ "log.retention.hours": "2", "log.retention.minutes": "3" })).toBe(180_000);
    expect(of({ "log.retention.hours": "2", "log.retention.minutes": "3", "log.retention.ms": "4" })).toBe(4);
    expect(of({ "log.retention.hours": "-1" })).toBe(-1);
  });
});
