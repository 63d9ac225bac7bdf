import { afterEach, expect, test } from "@jest/globals";
import { describeTopicDetails } from "#protocol/apis/32003-describe-topic-details.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { AdminClient } from "./admin-client.ts";
import { tierReport } from "./tiered-topics.ts";

const opened: { close(): void }[] = [];
afterEach(() => {
  for (const one of opened.splice(0)) one.close();
});

/** A broker that leads one partition of the topics orders and plain. */
async function leaderOf(partition: number, orders: { isTiered: boolean; awaitingStore?: number[] }) {
  const broker = await ScriptedBroker.started();
  opened.push(broker);
  const common = { owner: null, minIsr: 2, damagedPartitions: [] };
  const topics = [
    { ...common, ...orders, name: "orders", ledPartitions: [{ partition, sizeBytes: 10, remoteBytes: 2 ** 40 }] },
    { ...common, name: "plain", ledPartitions: [{ partition, sizeBytes: 7 }] },
  ];
  return broker.on(describeTopicDetails, () => ({ throttleTimeMs: 0, topics }));
}

const addressOf = ({ port }: ScriptedBroker) => ({ host: "127.0.0.1", port });

function reportOf(...brokers: readonly { host: string; port: number }[]) {
  const access = { brokers: [`127.0.0.1:${brokers[0]?.port}`], name: "c", dial: directDial, security: {}, close() {} };
  const client = new AdminClient(access);
  opened.push(client);
  return tierReport(client, { topic: null, brokers });
}

test("a topic's sizes are the sums over its leaders, and only a tiered topic has a remote size", async () => {
  const orders = { isTiered: true, awaitingStore: [1] };
  const report = await reportOf(addressOf(await leaderOf(0, orders)), addressOf(await leaderOf(1, orders)));
  expect(report?.topicSizes("orders", 2)).toEqual({ localBytes: 20, remoteBytes: 2 ** 41 });
  expect(report?.topicSizes("plain", 2)).toEqual({ localBytes: 14, remoteBytes: null });
  expect([report?.awaitingStore("orders"), report?.awaitingStore("plain")]).toEqual([[1], []]);
});

test("a leader that has failed leaves its partitions and the sum unknown, not too small", async () => {
  const [alive, failed] = [await leaderOf(0, { isTiered: true }), await leaderOf(1, { isTiered: true })];
  const addresses = [alive, failed].map(addressOf);
  failed.close();
  const report = await reportOf(...addresses);
  expect(report?.partitionSizes("orders", 0).localBytes).toBe(10);
  expect(report?.topicSizes("orders", 2)).toEqual({ localBytes: null, remoteBytes: null });
});

test("there is no report without a tiered topic, or from a broker that lacks the request", async () => {
  expect(await reportOf(addressOf(await leaderOf(0, { isTiered: false })))).toBeNull();
  const kafka = await ScriptedBroker.started();
  opened.push(kafka);
  expect(await reportOf(addressOf(kafka))).toBeNull();
});
