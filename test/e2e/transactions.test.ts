import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import { Kafka, logLevel, type Producer, type Transaction } from "kafkajs";
import { until } from "#testing/until.ts";
import { committedOffsets } from "../harness/clients/admin-offsets.ts";
import { LiveSite } from "../harness/live-site.ts";

jest.setTimeout(180_000);

const TOPIC = "orders";
const ID = "billing-1";

const site = new LiveSite();
const producers: Producer[] = [];
let kafka: Kafka;

beforeAll(async () => {
  await site.started("--brokers", "1");
  kafka = new Kafka({ brokers: site.clusterFile().bootstrap.split(","), logLevel: logLevel.NOTHING });
  await site.json("topics", "create", TOPIC, "--partitions", "2");
});

afterAll(async () => {
  await Promise.all(producers.map((producer) => producer.disconnect()));
  await site.dispose();
});

async function begin(...values: string[]): Promise<Transaction> {
  const producer = kafka.producer({ transactionalId: ID, maxInFlightRequests: 1, idempotent: true });
  producers.push(producer);
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: TOPIC, messages: values.map((value) => ({ value, partition: 0 })) });
  return transaction;
}

const transactions = (...args: string[]) => site.told("transactions", ...args);
const consumed = async (...args: string[]): Promise<string> => (await site.told("consume", TOPIC, ...args)).out;

test("the command shows an open transaction, and ends it for its producer", async () => {
  expect(await site.json("transactions", "list")).toEqual([]);
  expect(await transactions("show", ID)).toMatchObject({
    code: 1,
    err: expect.stringContaining(`transactional id ${ID} does not exist`),
  });

  const transaction = await begin("lost");
  expect(await site.json("transactions", "list", "--open")).toMatchObject([{ transactionalId: ID, state: "Ongoing" }]);
  const partitions = [{ topic: TOPIC, partition: 0 }];
  expect(await site.json("transactions", "show", ID)).toMatchObject({ state: "Ongoing", partitions });
  expect([await consumed(), await consumed("--uncommitted")]).toEqual(["", "lost\n"]);

  // Its coordinator knows it, so it does not hang.
  expect(await site.json("transactions", "hanging")).toEqual([]);
  const refused = await transactions("abort", "--topic", TOPIC, "--partition", "0");
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(`tidemark transactions abort ${ID}`) });

  expect(await site.json("transactions", "abort", ID)).toEqual({ aborted: ID });
  await expect(transaction.commit()).rejects.toThrow();
  await until(async () => (await site.json<unknown[]>("transactions", "list", "--open")).length === 0);
  expect((await transactions("abort", ID)).err).toContain("has no open transaction");

  await (await begin("kept")).commit();
  await until(async () => (await consumed()) === "kept\n");
});

test("the offsets of consumers that a transaction commits count when it does", async () => {
  const admin = kafka.admin();
  await admin.connect();
  const committed = async (): Promise<string | undefined> => {
    const [topic] = await committedOffsets(admin, { groupId: "readers", topics: [TOPIC] });
    return topic?.partitions.find(({ partition }) => partition === 0)?.offset;
  };
  const upTo = (offset: string) => ({
    consumerGroupId: "readers",
    topics: [{ topic: TOPIC, partitions: [{ partition: 0, offset }] }],
  });
  const first = await begin("a");
  await first.sendOffsets(upTo("1"));
  await first.commit();
  await until(async () => (await committed()) === "1");
  const second = await begin("b");
  await second.sendOffsets(upTo("2"));
  expect(await committed()).toBe("1");
  await second.abort();
  const third = await begin("c");
  await third.sendOffsets(upTo("3"));
  expect(await committed()).toBe("1");
  await third.commit();
  await until(async () => (await committed()) === "3");
  await admin.disconnect();
});
