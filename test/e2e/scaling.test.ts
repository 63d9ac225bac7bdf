import { appendFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { stringify } from "yaml";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { customResource } from "../harness/custom-resource.ts";
import { byKey, linesOf, LiveSite } from "../harness/live-site.ts";

const site = new LiveSite();
const file = path.join(site.folder, "cluster.yaml");
const lines = linesOf(100);
let up: Run;

afterAll(() => site.dispose());

function declare(spec: object, annotations: object = {}): void {
  const resource = { apiVersion: "tidemark.dev/v1alpha1", kind: "Cluster", metadata: { name: "shop", annotations } };
  writeFileSync(file, stringify({ ...resource, spec: { storage: { size: "1Gi" }, ...spec } }));
}

/** Declares a Cluster of `replicas` brokers, with the Topic `wide` on every broker. */
function declareWide(replicas: number, config: object): void {
  declare({ replicas });
  const spec = { clusterRef: { name: "shop" }, replicationFactor: replicas, config };
  const topic = customResource("Topic", { name: "wide" }, spec);
  appendFileSync(file, `---\n${stringify(topic)}`);
}

const holders = async (): Promise<string> =>
  (await site.status()).partitions
    .flatMap(({ replicas }) => replicas)
    .sort((a, b) => a - b)
    .join();

test("a broker that is added to `tidemark up` gets its share", async () => {
  declare({ replicas: 1 });
  up = await site.started("-f", file);
  await site.told("topics", "create", "t", "--partitions", "4");
  await site.produce("t", lines);
  await site.stop(up);
  declare({ replicas: 2 });
  up = await site.started("-f", file);
  await until(async () => (await holders()) === "0,0,1,1");
  expect(byKey(await site.consume("t"))).toEqual(byKey(lines));
});

test("edited settings of healing and balancing apply without a restart, and survive the controller", async () => {
  const spec = { replicas: 2, balancing: { enabled: true }, config: { "replica.reassign.after.ms": "70000" } };
  declare(spec, { "tidemark.dev/pause-reconciliation": "true" });
  const isApplied = async (): Promise<boolean> => {
    const status = await site.status();
    return status.healing?.afterMs === 70_000 && status.balancing?.state === "paused";
  };
  await until(isApplied);
  site.signal("controller", "SIGKILL");
  await up.says("was killed by SIGKILL");
  await until(isApplied);
  expect((await site.status()).balancing?.message).toContain("the Cluster is paused");
});

test("spec.demotedBrokers applies without a restart, and an unknown id gets a warning", async () => {
  const demoted = async (): Promise<number[]> =>
    (await site.status()).brokers.filter(({ demotion }) => demotion?.reason === "Requested").map(({ id }) => id);
  declare({ replicas: 2, demotedBrokers: [1, 7] });
  await up.says("warning: spec.demotedBrokers: broker 7 does not exist");
  expect(await demoted()).toEqual([1]);
  declare({ replicas: 2 });
  await up.says("reinstated broker 1");
  expect(await demoted()).toEqual([]);
});

test("a scale-down below a replication factor is rejected, and changes nothing", async () => {
  expect(await site.told("topics", "create", "wide", "--replication-factor", "2")).toMatchObject({ code: 0 });
  await site.stop(up);
  const rejected = await site.up("--brokers", "1", "--scale-down").told();
  expect(rejected).toMatchObject({ code: 1, err: expect.stringContaining("wide-0 has 2 replicas") });
  declareWide(3, { "min.insync.replicas": 3, "retention.ms": 60_000 });
  up = await site.started("-f", file);
  expect((await site.status()).brokers).toMatchObject(new Array(3).fill({ isDraining: false }));
});

test("a Topic gets its new replication factor", async () => {
  await up.says("topic wide: now replication factor 3");
  const { topics, partitions } = await site.status();
  const wide = topics.find(({ name }) => name === "wide");
  const rows = partitions.filter(({ topicId }) => topicId === wide?.topicId);
  expect(new Set(rows.map(({ isr }) => isr.length))).toEqual(new Set([3]));
});

test("a scale-down drains and removes the last brokers, and keeps segments that the metadata lacks", async () => {
  await site.stop(up);
  const unknown = path.join(site.folder, "broker-2", "unknown", "00000000000000000000.log");
  mkdirSync(path.dirname(unknown));
  writeFileSync(unknown, "records");
  declareWide(1, { "min.insync.replicas": 1 });
  await site.started("-f", file, "--scale-down");
  expect(existsSync(unknown)).toBe(true);
  expect((await site.status()).brokers).toMatchObject([{ id: 0 }]);
  expect(site.clusterFile().brokers).toHaveLength(1);
  expect(existsSync(path.join(site.folder, "broker-1"))).toBe(false);
  expect(byKey(await site.consume("t"))).toEqual(byKey(lines));
});

test("a key that the Topic no longer has is not reset", async () => {
  const wide = (await site.status()).topics.find(({ name }) => name === "wide");
  expect(wide?.config).toEqual({ "min.insync.replicas": "1", "retention.ms": "60000" });
});
