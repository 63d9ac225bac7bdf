import { expect, test } from "@jest/globals";
import type { LeaderEpoch, PartitionEpoch, PartitionIndex } from "#base/ids.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { addPartitionsToTxn } from "#protocol/apis/24-add-partitions-to-txn.ts";
import { addOffsetsToTxn } from "#protocol/apis/25-add-offsets-to-txn.ts";
import { endTxn } from "#protocol/apis/26-end-txn.ts";
import { partitionRow, TestBroker } from "../../testing/test-broker.ts";

const OFFSETS = { name: OFFSETS_TOPIC, id: 1, leader: 2 };

/** A producer whose transaction coordinator is broker 1, and whose group coordinator is broker 2. */
async function start({ name = "librdkafka", version = "2.10.0" } = {}) {
  const broker = new TestBroker();
  broker.admin = async () => ({ kind: "allocateProducerIds", first: 1000, count: 1000 });
  broker.ask = () => new Promise<never>(() => {});
  broker.addTopic(OFFSETS);
  const log = broker.addTopic({ name: TRANSACTIONS_TOPIC, id: 2 })[0]!;
  log.isReadyAsLeader = true;
  broker.context.transactions.refresh();
  const committed = async <T>(response: Promise<T>): Promise<T> => {
    for (let turn = 0; turn < 20; turn++) {
      await broker.clock.advance(1);
      log.commit();
    }
    return response;
  };
  const client = broker.connect();
  await committed(client.request(apiVersions, 3, { clientSoftwareName: name, clientSoftwareVersion: version }));
  const init = { transactionalId: "a", transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 };
  const { producerId, producerEpoch } = await committed(client.request(initProducerId, 4, init));
  const producer = { transactionalId: "a", producerId, producerEpoch };
  expect((await committed(client.request(addOffsetsToTxn, 0, { ...producer, groupId: "g" }))).errorCode).toBe(0);
  return { broker, client, producer, committed };
}

test.each([
  ["librdkafka", "2.10.0", true],
  ["confluent-kafka-go", "2.10.0", true],
  ["binding", "1.0-rdkafka-2.10.0", true],
  ["apache-kafka-java", "4.0.0", false],
])("%s %s is disconnected if it does not reach a new group coordinator: %s", async (name, version, isClosed) => {
  const { broker, client } = await start({ name, version });
  await broker.clock.advance(5000);
  expect(client.isClosed).toBe(false);
  const row = { leaderEpoch: 6 as LeaderEpoch, partitionEpoch: 8 as PartitionEpoch };
  broker.apply({ partitions: [partitionRow({ ...OFFSETS, leader: 3, row }, 0)] });
  await broker.clock.advance(3000);
  expect(client.isClosed).toBe(isClosed);
});

test("a producer that is slow to commit stays connected once its group coordinator has verified it", async () => {
  const { broker, client, producer, committed } = await start();
  const transaction = {
    ...producer,
    verifyOnly: true,
    topics: [{ name: OFFSETS_TOPIC, partitions: [0 as PartitionIndex] }],
  };
  await committed(
    broker.connect().request(addPartitionsToTxn, 5, {
      transactions: [transaction],
      v3AndBelowTransactionalId: "",
      v3AndBelowProducerId: 0,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [],
    }),
  );
  await broker.clock.advance(30_000);
  expect(client.isClosed).toBe(false);
});

test("a producer that aborts its transaction stays connected", async () => {
  const { broker, client, producer, committed } = await start();
  await committed(client.request(endTxn, 1, { ...producer, committed: false }));
  await broker.clock.advance(30_000);
  expect(client.isClosed).toBe(false);
});
