import { producerEpochOf } from "#protocol/records/record-batch.ts";
import { Connection } from "../../test/harness/protocol/connection.ts";
import { leadersOf } from "../../test/harness/protocol/log-ends.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { fetchRecords, nextOffset } from "../../test/harness/protocol/requests.ts";
import { makeTopic, type Running, type RunningBroker } from "../../test/harness/systems/system.ts";
import { TransactionalProducer } from "../../test/harness/protocol/transactional-producer.ts";

const topic = "transaction-latency";
const FETCH_BYTES_MAX = 1_048_576;

/** Transactions of one record each, and a reader of what is committed. */
export class Commits {
  private readonly producer: TransactionalProducer;
  private readonly reader: Connection;
  private offset = 0;

  private constructor(producer: TransactionalProducer, reader: Connection) {
    this.producer = producer;
    this.reader = reader;
  }

  static async begin(running: Running): Promise<Commits> {
    await makeTopic(running.brokers[0] as RunningBroker, { name: topic, partitions: 1 });
    const [leader] = await leadersOf(running, topic);
    const to = { leader: leader as RunningBroker, topic, partition: 0 };
    return new Commits(await TransactionalProducer.begin(topic, running.brokers, to), new Connection(to.leader));
  }

  /** Commits a transaction while the reader waits for it. Resolves to the latency of the commit in milliseconds. */
  async one(): Promise<number> {
    const value = Buffer.alloc(1024);
    await this.producer.write([value]);
    const { epoch } = this.producer;
    const read = this.readUntil(epoch);
    const startMs = nowMs();
    const [answeredMs] = await Promise.all([this.producer.commit().then(() => nowMs() - startMs), read]);
    return answeredMs;
  }

  close(): void {
    this.producer.close();
    this.reader.close();
  }

  /** Reads on until the batch of the producer's `epoch` comes, which every transaction has for itself. */
  private async readUntil(epoch: number): Promise<void> {
    for (;;) {
      const from = { topic, partition: 0, offset: this.offset, maxBytes: FETCH_BYTES_MAX, isCommittedOnly: true };
      const { errorCode, records } = await fetchRecords(this.reader, from);
      if (errorCode !== 0) throw new Error(`a fetch failed with error code ${errorCode}`);
      if (records.length === 0) continue;
      this.offset = nextOffset(records);
      if (producerEpochOf(records, 0) === epoch) return;
    }
  }
}
