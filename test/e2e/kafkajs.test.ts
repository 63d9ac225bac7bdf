import { createRequire } from "node:module";
import { setImmediate as turn } from "node:timers/promises";
import { expect, test } from "@jest/globals";
import { Kafka, logLevel } from "../harness/clients/kafkajs.ts";

const Runner = createRequire(import.meta.url)("kafkajs/src/consumer/runner.js");

test("a consumer of kafkajs ends when it is stopped while it replaces its fetchers", async () => {
  const fetches = [Promise.withResolvers(), Promise.withResolvers()] as const;
  let [brokers, looks] = [[0, 1], 0];
  const consumerGroup = {
    getNodeIds() {
      if (++looks > 100) throw new TypeError("it spins");
      return brokers;
    },
    fetch: (broker: 0 | 1) => fetches[broker].promise,
    connect() {},
    joinAndSync() {},
    heartbeat() {},
    leave() {},
  };
  const crashes: Error[] = [];
  const runner = new Runner({
    logger: new Kafka({ brokers: [], logLevel: logLevel.NOTHING }).logger(),
    consumerGroup,
    instrumentationEmitter: { emit() {} },
    onCrash: (error: Error) => crashes.push(error),
  });
  await runner.start();
  brokers = [0];
  fetches[0].resolve([]);
  await turn();
  const stopped = runner.stop();
  fetches[1].resolve([]);
  await stopped;
  expect(crashes).toEqual([]);
});
