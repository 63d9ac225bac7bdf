import type { PartitionIndex } from "#base/ids.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { endTxn } from "#protocol/apis/26-end-txn.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { ask } from "./ask.ts";
import { Connection } from "./connection.ts";
import type { Broker } from "./requests.ts";
import { until, withConnection } from "../systems/system.ts";

const OF_TRANSACTIONS = 1;
const TIMEOUT_MS = 30_000;
/** Of ending the last transaction, which goes on after it was answered. */
const CONCURRENT_TRANSACTIONS = 51;

/**
 * A transactional producer of one partition in version 2 of the protocol: requests without a client library's timers
 * and back-off.
 */
export class TransactionalProducer {
  private readonly transactionalId: string;
  private readonly coordinator: Connection;
  private readonly leader: Connection;
  private readonly to: { topic: string; partition: number };
  private producerId = -1;
  epoch = -1;

  private constructor(
    transactionalId: string,
    at: { coordinator: Broker; leader: Broker },
    to: { topic: string; partition: number },
  ) {
    this.transactionalId = transactionalId;
    this.coordinator = new Connection(at.coordinator);
    this.leader = new Connection(at.leader);
    this.to = to;
  }

  static async begin(
    transactionalId: string,
    brokers: readonly Broker[],
    to: { leader: Broker; topic: string; partition: number },
  ): Promise<TransactionalProducer> {
    const coordinator = await until(
      `a coordinator of ${transactionalId}`,
      () =>
        withConnection(brokers[0] as Broker, async (connection) => {
          const asked = { key: transactionalId, keyType: OF_TRANSACTIONS, coordinatorKeys: [] };
          const { nodeId } = await ask(connection, findCoordinator, 2, asked);
          return brokers.find(({ id }) => id === nodeId);
        }),
      { limitMs: 60_000 },
    );
    const producer = new TransactionalProducer(transactionalId, { coordinator, leader: to.leader }, to);
    await until(
      `an id for ${transactionalId}`,
      async () => {
        const asked = { transactionalId, transactionTimeoutMs: TIMEOUT_MS };
        const answer = await ask(producer.coordinator, initProducerId, 4, asked);
        if (answer.errorCode !== 0) return undefined;
        producer.take(answer);
        return true;
      },
      { limitMs: 60_000 },
    );
    return producer;
  }

  /** Writes records as the first ones of a transaction. */
  async write(values: readonly Buffer[]): Promise<void> {
    const { transactionalId } = this;
    const { topic, partition } = this.to;
    const timestamp = Date.now();
    const records = buildBatch(
      values.map((value) => ({ value, timestamp })),
      { producer: { id: this.producerId, epoch: this.epoch, baseSequence: 0 }, isTransactional: true },
    );
    const data = { name: topic, partitionData: [{ index: partition as PartitionIndex, records }] };
    await until(
      `records in a transaction of ${transactionalId}`,
      async () => {
        const asked = { transactionalId, acks: -1, timeoutMs: TIMEOUT_MS, topicData: [data] };
        const { responses } = await ask(this.leader, produce, 12, asked);
        const code = responses[0]?.partitionResponses[0]?.errorCode;
        if (code !== 0 && code !== CONCURRENT_TRANSACTIONS) throw new Error(`a produce failed with error code ${code}`);
        return code === 0;
      },
      { limitMs: TIMEOUT_MS },
    );
  }

  /** @throws Error when the coordinator does not commit the transaction */
  async commit(): Promise<void> {
    const { transactionalId, producerId, epoch: producerEpoch } = this;
    const asked = { transactionalId, producerId, producerEpoch, committed: true };
    const answer = await ask(this.coordinator, endTxn, 5, asked);
    if (answer.errorCode !== 0) throw new Error(`a commit failed with error code ${answer.errorCode}`);
    this.take(answer);
  }

  close(): void {
    this.coordinator.close();
    this.leader.close();
  }

  private take({ producerId, producerEpoch }: { producerId: number; producerEpoch: number }): void {
    this.producerId = producerId;
    this.epoch = producerEpoch;
  }
}
