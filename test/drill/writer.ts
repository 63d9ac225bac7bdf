import { assert } from "#base/assert.ts";
import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { KafkaConnection } from "../simulation/clients/connection.ts";
import type { Site } from "./site.ts";

const VERSION = 9;
const TIMEOUT_MS = 10_000;

/** A producer with `acks=all`. It detects lost records by the offsets that its next records get. */
export class Writer {
  readonly #site: Site;
  /** By partition: the offset after the last acknowledged record. */
  readonly #ends = new Map<string, number>();
  /** Stays in use while there is no controller. */
  #metadata: Pick<ControllerStatus, "topics" | "partitions"> = { topics: [], partitions: [] };

  constructor(site: Site) {
    this.#site = site;
  }

  /** Writes one record to every partition of every topic. @returns one line for each error or loss. */
  write(sizeBytes = 100): string[] {
    this.#metadata = this.#site.controllerStatus() ?? this.#metadata;
    const { topics, partitions } = this.#metadata;
    return partitions.flatMap(({ topicId, partition, leader }) => {
      const { name } = topics.find((topic) => topic.topicId === topicId)!;
      const problem = this.#site.wait(this.#writeTo(leader, { name, partition, sizeBytes }));
      return problem === null ? [] : `${name}-${partition}: ${problem}`;
    });
  }

  async #writeTo(leader: number, to: { name: string; partition: number; sizeBytes: number }): Promise<string | null> {
    const { brokers, network, client, clock } = this.#site;
    const address = brokers.get(leader)?.kafka;
    const stream = address && (await network.connect(client, address, { timeoutMs: TIMEOUT_MS }));
    if (!stream) return "no leader";
    const onMisbehaviour = (what: string): void => assert(false, what);
    const connection = new KafkaConnection(client, stream, { timeoutMs: 2 * TIMEOUT_MS, onMisbehaviour });
    const records = buildBatch([{ value: new Uint8Array(to.sizeBytes), timestamp: clock.now() }]);
    const topicData = [{ name: to.name, partitionData: [{ index: to.partition, records }] }];
    const body = { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const response = await connection.ask(produce, VERSION, body as never);
    connection.close();
    const result = response?.responses[0]?.partitionResponses[0];
    if (result === undefined) return "no response";
    if (result.errorCode !== kafkaErrors.NONE) return kafkaErrorName(result.errorCode);
    const key = `${to.name}-${to.partition}`;
    const lost = (this.#ends.get(key) ?? 0) - result.baseOffset;
    this.#ends.set(key, result.baseOffset + 1);
    return lost > 0 ? `${lost} acknowledged records are lost` : null;
  }
}
