import { describe, expect, test } from "@jest/globals";
import {
  canonicalTopicConfig,
  validateClusterConfig,
  validateDynamicBrokerConfig,
  validateStaticConfig,
  validateTopicConfig,
} from "./config-validation.ts";

describe("validation", () => {
  test.each([
    [{ "retention.ms": "-2" }, 'invalid value "-2" for retention.ms: must be at least -1'],
    [{ "retention.ms": "soon" }, 'invalid value "soon" for retention.ms: must be an integer'],
    [{ "segment.bytes": "99999999999" }, "must be at most 2147483647"],
    [{ "cleanup.policy": "compact,squash" }, "each element must be one of delete, compact"],
    [{ "min.cleanable.dirty.ratio": "1.5" }, "at most 1"],
    [{ "min.cleanable.dirty.ratio": "half" }, "must be a number"],
    [{ "min.compaction.lag.ms": "10", "max.compaction.lag.ms": "9" }, "must be at most max.compaction.lag.ms"],
    [{ "cleanup.policy": "," }, "must not consist only of commas"],
    [{ "leader.replication.throttled.replicas": "0:1,*" }, "must be * or PARTITION:BROKER"],
    [{ "leader.replication.throttled.replicas": "0:one" }, "must be * or PARTITION:BROKER"],
    [{ "min.cleanable.dirty.ratio": "0.5x" }, "must be a number"],
    [{ "cleanup.policy": "delete,".repeat(5000) }, "longer than 32767 characters"],
    [{ "compression.type": "brotli" }, "must be one of producer, uncompressed, gzip, snappy, lz4, zstd"],
    [{ "compression.gzip.level": "0" }, 'invalid value "0" for compression.gzip.level: must not be 0'],
    [{ "compression.lz4.level": "18" }, "must be at most 17"],
    [{ "unclean.leader.election.enable": "perhaps" }, "must be true or false"],
    [{ "message.format.version": "3.0" }, "unknown topic config message.format.version"],
    [{ "flush.messages": "9223372036854775808" }, "must be at most 9223372036854775807"],
  ])("%j is refused with one line", (config, line) => {
    expect(validateTopicConfig(config as Record<string, string>)).toContain(line);
  });

  test.each([
    ["cleanup.policy", "", ""],
    ["cleanup.policy", " compact, delete,compact ", "compact,delete"],
    ["compression.type", " gzip ", "gzip"],
    ["follower.replication.throttled.replicas", "0:1, 1:2", "0:1,1:2"],
    ["leader.replication.throttled.replicas", "*", "*"],
    ["min.cleanable.dirty.ratio", "0.5d", "0.5"],
    ["preallocate", "TRUE", "true"],
    ["remote.storage.enable", "false", "false"],
    ["retention.bytes", "-5", "-5"],
    ["segment.index.bytes", "4", "4"],
  ])("%s takes %j, as in Kafka, and keeps it as %j", (key, value, kept) => {
    expect(validateTopicConfig({ [key]: value })).toBeNull();
    expect(canonicalTopicConfig({ [key]: value })).toEqual({ [key]: kept });
  });

  test("a read-only key cannot be set on running brokers, and a cluster-wide one not on a single broker", () => {
    expect(validateDynamicBrokerConfig({ "socket.request.max.bytes": "2048" }, "")).toContain(
      "cannot be changed dynamically",
    );
    expect(validateDynamicBrokerConfig({ "min.insync.replicas": "2" }, "1")).toContain("only cluster-wide");
    expect(validateDynamicBrokerConfig({ "min.insync.replicas": "2" }, "")).toBeNull();
    expect(validateDynamicBrokerConfig({ "max.connections": "10" }, "1")).toBeNull();
  });
});

test("a key of Kafka's that is a field here is refused with the field's name", () => {
  const saidOf = (key: string) => validateStaticConfig({ [key]: "x" });
  const field = "spec.listeners[].authentication";
  expect(saidOf("sasl.enabled.mechanisms")).toContain(`; in a Cluster, set ${field}.mechanisms instead`);
  expect(saidOf("listener.name.out.ssl.client.auth")).toContain(`${field}.certificates.mode`);
  expect(saidOf("super.users")).toContain("spec.authorization.superUsers");
  expect(saidOf("no.such.key")).toBe("unknown broker config no.such.key");
});

test("spec.config names the Cluster field that sets a key of the HTTP API", () => {
  expect(validateClusterConfig({ "schema.registry.enable": "true" })).toContain("use spec.http.schemaRegistry");
});
