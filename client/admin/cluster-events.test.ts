import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { describeClusterEvents } from "#protocol/apis/32002-describe-cluster-events.ts";
import { KafkaClient } from "../kafka-client.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { clusterEvents, topicDetails } from "./cluster-events.ts";

let broker: ScriptedBroker;
let client: KafkaClient;

beforeEach(async () => {
  broker = await ScriptedBroker.started();
  const access = { brokers: [broker.address], dial: directDial, security: {} };
  client = new KafkaClient(access, { clientId: "test", requestTimeoutMs: 30_000, connectTimeoutMs: 30_000 });
});

afterEach(() => {
  client.close();
  broker.close();
});

test("a broker without the APIs gets no request", async () => {
  const connection = await client.anyConnection();
  expect([await clusterEvents(connection, null), await topicDetails(connection, null)]).toEqual([null, null]);
  expect(broker.requests).toEqual([]);
});

test("events are not supported while the controller records none", async () => {
  broker.on(describeClusterEvents, () => ({ throttleTimeMs: 0, clusterId: "c", isRecording: false, events: [] }));
  expect(await clusterEvents(await client.anyConnection(), null)).toBeNull();
});
