import { afterEach, beforeEach, expect, test } from "@jest/globals";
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
