import { Kafka, logLevel, type Transaction } from "kafkajs";
import { Site } from "../../../cli/up/testing/site.ts";
import { archive } from "./archive.ts";
import { GROUP, OPEN_ID, TOPIC } from "./transactional.ts";

/*
 * Writes transactional.tar.gz, a data folder in format 4: a committed transaction with an offset of a consumer, an
 * aborted one, and one that is open with another offset. Run it in a checkout of the version whose files they are to
 * be.
 */

const site = new Site();
const offsetsUpTo = (offset: string) => ({
  consumerGroupId: GROUP,
  topics: [{ topic: TOPIC, partitions: [{ partition: 0, offset }] }],
});

try {
  const up = site.up("--brokers", "1");
  await up.ready();
  await site.run(["topics", "create", TOPIC, "--data", site.folder]).told();
  const kafka = new Kafka({ brokers: site.clusterFile().bootstrap.split(","), logLevel: logLevel.NOTHING });
  const producers = ["done-1", OPEN_ID].map((transactionalId) =>
    kafka.producer({ transactionalId, maxInFlightRequests: 1, idempotent: true }),
  );
  const begin = async (at: number, value: string): Promise<Transaction> => {
    const transaction = await producers[at]!.transaction();
    await transaction.send({ topic: TOPIC, messages: [{ value, partition: 0 }] });
    return transaction;
  };
  for (const producer of producers) await producer.connect();
  const kept = await begin(0, "kept");
  await kept.sendOffsets(offsetsUpTo("1"));
  await kept.commit();
  await (await begin(0, "lost")).abort();
  await (await begin(1, "open")).sendOffsets(offsetsUpTo("2"));
  await site.stop(up);
  archive(site, "transactional.tar.gz");
  for (const producer of producers) await producer.disconnect();
} finally {
  await site.dispose();
}
