import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { Admin } from "@platformatic/kafka";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { isOnPath } from "#testing/system-packages.ts";
import { until } from "#testing/until.ts";
import { type Consumer, Kafka, logLevel } from "../harness/clients/kafkajs.ts";
import type { BrokerId } from "#base/ids.ts";
import { controllerAdmin } from "../../cli/local/controller-client.ts";
import { controllerOf } from "../../cli/client/running.ts";
import { linesOf, LiveSite } from "../harness/live-site.ts";

const RESOURCES = `apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata: {name: racks}
spec:
  replicas: 3
  config:
    replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector
---
apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata: {name: orders}
spec: {clusterRef: {name: racks}, partitions: 1, replicationFactor: 3}
`;

const site = new LiveSite();
let kafka: Kafka;
const consumers: Consumer[] = [];

beforeAll(async () => {
  const file = path.join(site.folder, "racks.yaml");
  writeFileSync(file, RESOURCES);
  await site.started("-f", file);
  const brokers = site.clusterFile().brokers.map((broker) => broker.kafka);
  const retry = { initialRetryTime: 100, maxRetryTime: 1000, retries: 100 };
  kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, requestTimeout: 5000, retry });
});

afterAll(async () => {
  await Promise.all(consumers.map((consumer) => consumer.disconnect()));
  await site.dispose();
});

/** Reads everything from the beginning on, as a consumer in `rack`; the values, as they come. */
async function reading(rack: string): Promise<string[]> {
  const values: string[] = [];
  const consumer = kafka.consumer({ groupId: `in-${rack}`, rackId: rack, maxWaitTimeInMs: 100 });
  consumers.push(consumer);
  await consumer.connect();
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => void values.push(`${message.key}:${message.value}`),
  });
  return values;
}

/** Bytes of the topic that one broker has handed to consumers. */
async function bytesOut(broker: number): Promise<number> {
  const response = await fetch(`${site.clusterFile().brokers[broker]?.http}/metrics`);
  const found = /^tidemark_topic_bytes_out_total\{[^}]*topic="orders"[^}]*\} (\d+)/m.exec(await response.text());
  return Number(found?.[1] ?? 0);
}

/** The leader knows in which rack the follower is. */
async function knowsRack(leader: number, follower: number): Promise<boolean> {
  const address = site.clusterFile().brokers[leader]?.kafka ?? "";
  const admin = new Admin({ clientId: "racks", bootstrapBrokers: [address] });
  try {
    const { brokers } = await admin.metadata({ topics: [], forceUpdate: true });
    return brokers.get(follower)?.rack === "near";
  } finally {
    await admin.close();
  }
}

test("a real client reads from the follower in its rack, old records and new ones", async () => {
  const leader = await site.leaderOf("orders");
  const [near, other] = [0, 1, 2].filter((id) => id !== leader) as [number, number];
  const racks = [leader, other].map((id) => ({ broker: id as BrokerId, rack: "far" }));
  const request = { kind: "setRacks", racks: [...racks, { broker: near as BrokerId, rack: "near" }] } as const;
  expect(await controllerAdmin(controllerOf(site.folder), request)).toMatchObject({ kind: "setRacks", errorCode: 0 });
  await until(() => knowsRack(leader, near));
  await site.produce("orders", linesOf(500));
  const values = await reading("near");
  await until(() => values.length === 500);
  expect(values).toEqual(linesOf(500));
  expect([(await bytesOut(near)) > 0, await bytesOut(leader)]).toEqual([true, 0]);

  await site.produce("orders", linesOf(500, 500));
  await until(() => values.length === 1000);
  expect(await bytesOut(leader)).toBe(0);
});

/** The TCP payload in both directions of the open connections to `address`, except the metric scrapes of this test. */
function socketBytes(address: string): number {
  const filter = ["dport", "=", `:${address.split(":").at(-1)}`];
  const sockets = execFileSync("ss", ["-tinpOH", ...filter], { encoding: "utf8" }).split("\n");
  const isScrape = (socket: string): boolean => address.startsWith("http") && socket.includes(`pid=${process.pid},`);
  const counts = sockets.flatMap((one) =>
    isScrape(one) ? [] : (one.match(/(?<=bytes_(?:acked|received):)\d+/g) ?? []),
  );
  return counts.reduce((sum, bytes) => sum + Number(bytes), 0);
}

async function rackBytes(http: string, traffic: string): Promise<number> {
  const series = (await (await fetch(`${http}/metrics`)).text()).match(/^tidemark_rack_bytes_total.*/gm) ?? [];
  const ofTraffic = series.filter((line) => line.includes(`traffic="${traffic}"`));
  return ofTraffic.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

// Skipped without `ss` (iproute2), which reads the socket counters.
const testWithSs = isOnPath("ss") ? test : test.skip;

testWithSs("the rack counters agree with the kernel's socket counters within 5 %", async () => {
  await Promise.all(consumers.splice(0).map((consumer) => consumer.disconnect()));
  const leader = site.clusterFile().brokers[await site.leaderOf("orders")]!;
  const measure = async (): Promise<{ counted: number; kernel: number }[]> => [
    { counted: await rackBytes(leader.http, "fetch"), kernel: socketBytes(leader.kafka) },
    { counted: await rackBytes(leader.http, "replication"), kernel: socketBytes(leader.http) },
  ];
  const before = await measure();
  const lines = linesOf(2000).map((line) => line.padEnd(1000, "x"));
  // The producer has exited before the second measurement, so its connections are not listed.
  await site.produce("orders", lines);
  const values = await reading("");
  await until(() => values.at(-1) === lines.at(-1));
  for (const [index, after] of (await measure()).entries()) {
    const ratio = (after.counted - before[index]!.counted) / (after.kernel - before[index]!.kernel);
    expect(Math.abs(ratio - 1)).toBeLessThan(0.05);
  }
});
