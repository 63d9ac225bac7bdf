import { expect, test } from "@jest/globals";
import { parse, stringify } from "yaml";
import { topicConfigKeys } from "#contract/config-keys.ts";
import { validateTopicConfig } from "#contract/config-validation.ts";
import { readResources } from "../../operator/resources/read.ts";
import { topicNameOf } from "../../operator/resources/topic.ts";
import type { PartitionState } from "./cluster-state.ts";
import { topicYaml } from "./topic-yaml.ts";

const PARTITION: PartitionState = { leader: 0, leaderEpoch: 0, replicas: [0, 1], isr: [0, 1], health: "healthy" };
const topic = (name: string, partitions = [PARTITION, PARTITION, PARTITION]) => ({ name, partitions, owner: null });
const own = (key: string, value: string) => ({ key, value, source: "topic" as const });

/** Reads the YAML as `tidemark up -f` does, with the schema from which the CRD is generated. */
function applied(yaml: string, cluster = "shop") {
  const spec = { replicas: 3, storage: { size: "1Gi" } };
  const resource = { apiVersion: "tidemark.dev/v1alpha1", kind: "Cluster", metadata: { name: cluster }, spec };
  const text = `${stringify(resource)}---\n${yaml}`;
  const rules = { names: [...topicConfigKeys.keys()], validate: validateTopicConfig };
  return readResources([{ name: "topic.yaml", text }], { Cluster: rules, Topic: rules }).topics[0]!;
}

test("the resource has the layout and the topic's own settings", () => {
  const settings = [
    own("cleanup.policy", "compact,delete"),
    own("flush.ms", "9223372036854775807"),
    own("leader.replication.throttled.replicas", "0:1"),
    { key: "retention.ms", value: "1000", source: "all-brokers" as const },
    own("unclean.leader.election.enable", "true"),
  ];
  const { metadata, spec } = applied(topicYaml(topic("orders"), settings, "prod/shop"));
  expect(metadata.name).toBe("orders");
  expect(spec).toMatchObject({ partitions: 3, replicationFactor: 2 });
  expect(spec.config).toEqual({
    "cleanup.policy": "compact,delete",
    "flush.ms": "9223372036854775807",
    "unclean.leader.election.enable": "true",
  });
});

test.each(["Orders_EU", "-x", "_", "...", "a..b", "123", "1e3", "no", "null", "0x1f", "A".repeat(249)])(
  "the topic %s keeps its name",
  (name) => {
    const yaml = topicYaml(topic(name), [], "shop");
    expect(topicNameOf(applied(yaml))).toBe(name);
    expect(topicNameOf(parse(yaml, { version: "1.1" }))).toBe(name);
  },
);

test("a minimum ISR above the replication factor is capped, as brokers do", () => {
  const yaml = topicYaml(topic("orders"), [own("min.insync.replicas", "3")], "shop");
  expect(applied(yaml).spec.config).toEqual({ "min.insync.replicas": "2" });
});

test("replicas that a reassignment adds do not count", () => {
  const moving = { ...PARTITION, replicas: [2, 0, 1], adding: [2] };
  expect(applied(topicYaml(topic("orders", [moving]), [], "shop")).spec.replicationFactor).toBe(2);
});

test("a cluster that is known only by its address gets a placeholder", () => {
  expect(applied(topicYaml(topic("orders"), [], "10.0.0.1:9092"), "my-cluster").spec.clusterRef.name).toBe(
    "my-cluster",
  );
});
