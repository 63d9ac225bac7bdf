import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import { Kafka, logLevel } from "kafkajs";
import { LiveSite } from "../harness/live-site.ts";

jest.setTimeout(240_000);

let site: LiveSite;

beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

test("producers are refused while a disk is nearly full, and go on by themselves when it is not", async () => {
  await site.started("--brokers", "1", "--port", "0");
  await site.json("topics", "create", "orders");
  const brokers = site.clusterFile().bootstrap.split(",");
  // By default the client gives up after ten seconds, which the commands below may take.
  const retry = { maxRetryTime: 500, retries: 1000 };
  const producer = new Kafka({ brokers, logLevel: logLevel.NOTHING, retry }).producer();
  await producer.connect();
  const send = () => producer.send({ topic: "orders", messages: [{ value: "v" }] });
  await send();
  // No disk has as much.
  await site.json("configs", "set", "--broker", "all", `log.min.free.bytes=${2 ** 60}`);
  const isFull = async () => (await site.run(["status", "--data", site.folder]).told()).out.includes("disk full");
  while (!(await isFull()));
  let isAcked = false;
  const sent = send().then(() => {
    isAcked = true;
  });
  await site.json("topics", "list");
  expect(isAcked).toBe(false);
  await site.json("configs", "unset", "--broker", "all", "log.min.free.bytes");
  await sent;
  await producer.disconnect();
});

test("quotas are set, shown and removed, slow a producer down, and outlive a restart", async () => {
  const up = await site.started("--brokers", "1", "--port", "0");
  await site.json("topics", "create", "orders");
  const set = ["quotas", "set", "producer_byte_rate=100000", "request_percentage=12.5"];
  const slow = { entity: { "client-id": "slow" }, quotas: { producer_byte_rate: 100_000, request_percentage: 12.5 } };
  expect(await site.json(...set, "--client-id", "slow")).toEqual(slow);
  await site.json("quotas", "set", "connection_creation_rate=500", "--ip", "*");
  expect(await site.json("quotas", "list")).toEqual([
    slow,
    { entity: { ip: null }, quotas: { connection_creation_rate: 500 } },
  ]);

  const kafka = new Kafka({
    clientId: "slow",
    brokers: site.clusterFile().bootstrap.split(","),
    logLevel: logLevel.NOTHING,
  });
  const producer = kafka.producer();
  await producer.connect();
  const messages = [{ value: "v".repeat(600_000) }];
  const startedMs = performance.now();
  for (let at = 0; at < 3; at++) await producer.send({ topic: "orders", messages });
  // 1.8 MB, of which ten seconds' worth may come at once. The third waits for what the second was too much.
  expect(performance.now() - startedMs).toBeGreaterThan(1900);
  await producer.disconnect();

  expect(await site.stop(up)).toBe(0);
  await site.started();
  await site.json("quotas", "remove", "request_percentage", "--client-id", "slow");
  expect(await site.json("quotas", "remove", "--ip", "*")).toMatchObject({ removed: { entity: { ip: null } } });
  expect(await site.json("quotas", "list")).toEqual([
    { entity: { "client-id": "slow" }, quotas: { producer_byte_rate: 100_000 } },
  ]);
  const refused = await site.run(["quotas", "remove", "--user", "a", "--data", site.folder]).told();
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining("no such quota exists for user a") });
});
