import { kafkaErrors } from "#base/error-codes.ts";
import { baseOffsetOf, isSkipped, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { type PartitionResponse, sendFetch } from "../consumer/fetch-request.ts";
import { batchesIn } from "../consumer/fetched-records.ts";
import { KafkaError } from "../errors.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { EARLIEST, topicMetadata } from "../topic-metadata.ts";
import type { TopicPartition } from "../topic-partition.ts";
import type { AdminClient } from "./admin-client.ts";

const FETCH_BYTES = 1024 * 1024;
/** The leader may have to download a remote segment. */
const WAIT_MS = 5000;
/** The offset is deleted, not yet committed, or damaged. */
const NOT_SERVED: readonly number[] = [
  kafkaErrors.OFFSET_OUT_OF_RANGE,
  kafkaErrors.OFFSET_NOT_AVAILABLE,
  kafkaErrors.KAFKA_STORAGE_ERROR,
];

/** Finds the placeholders of `skip-damaged` in a leader's log. They keep the leader epochs of the lost records. */
export class SkippedOffsets {
  readonly #client: AdminClient;
  readonly #at: TopicPartition;
  #logStart: bigint | undefined;
  /** The offsets that the last fetch covered, and the placeholders among them. */
  #known = { from: 0, to: 0, skipped: [] as Uint8Array[] };

  constructor(client: AdminClient, at: TopicPartition) {
    this.#client = client;
    this.#at = at;
  }

  /** Reads each part of the log once if the offsets ascend. @throws TidemarkError */
  async has(offset: number): Promise<boolean> {
    this.#logStart ??= [...(await this.#client.offsetsAt([this.#at], EARLIEST)).values()][0] ?? 0n;
    if (offset < this.#logStart) return false;
    if (offset < this.#known.from || offset >= this.#known.to) {
      const response = await this.#client.call((kafka) => kafka.withRetries(() => this.#fetch(kafka, offset)));
      const batches = [...batchesIn(response.batches)];
      const isUncommitted = response.errorCode === kafkaErrors.NONE && offset >= response.highWatermark;
      // A record that the leader cannot read may be skipped later, so an export must not omit it.
      if (batches.length === 0 && !isUncommitted) return response.errorCode !== kafkaErrors.OFFSET_NOT_AVAILABLE;
      const to = batches.length === 0 ? Infinity : lastOffsetOf(batches.at(-1)!, 0) + 1;
      this.#known = { from: offset, to, skipped: batches.filter((batch) => isSkipped(batch, 0)) };
    }
    return this.#known.skipped.some((batch) => baseOffsetOf(batch, 0) <= offset && offset <= lastOffsetOf(batch, 0));
  }

  async #fetch(kafka: KafkaClient, offset: number): Promise<PartitionResponse> {
    const { topic, partition } = this.#at;
    const { id, leaders, brokers } = await topicMetadata(kafka, topic, { createsTopics: false });
    const leader = brokers.get(leaders[partition] ?? -1);
    if (leader === undefined) throw new KafkaError(kafkaErrors.LEADER_NOT_AVAILABLE);
    const { partitions } = await sendFetch(
      await kafka.connection(leader),
      { topic, topicId: id, isCommittedOnly: false },
      { from: [{ partition, offset, maxBytes: FETCH_BYTES }], maxBytes: FETCH_BYTES, maxWaitMs: WAIT_MS },
    );
    const errorCode = partitions[0]?.errorCode ?? kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION;
    if (errorCode !== kafkaErrors.NONE && !NOT_SERVED.includes(errorCode)) throw new KafkaError(errorCode);
    return partitions[0]!;
  }
}
