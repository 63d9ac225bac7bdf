import type { TopicRow } from "#contract/rows.ts";
import type { ApiContext } from "../api-context.ts";
import { partitionNotFound, type ApiError } from "../api-error.ts";
import { partitionsWithLeader } from "../topics.ts";
import type { IncomingRecord } from "./incoming-record.ts";
import { type Partitioner, partitionerOf } from "./partitioner.ts";
import { RecordAccumulator } from "./record-accumulator.ts";

/** Batches grow no larger, nor larger than the topic's max.message.bytes: its leaders would refuse them. */
const BATCH_BYTES_MAX = 256 * 1024;

/** Puts each record of a request into a batch for its partition. */
export class RecordRouter {
  readonly records: RecordAccumulator;
  readonly #partition: number | null;
  readonly #partitionCount: number;
  readonly #partitioner: Partitioner;
  readonly #nowMs: number;

  /** @param partition  the partition of all records; null when each record has its own. */
  constructor(
    { broker, random }: Pick<ApiContext, "broker" | "random">,
    topic: TopicRow,
    partition: number | null = null,
  ) {
    this.records = new RecordAccumulator(Math.min(BATCH_BYTES_MAX, broker.topicConfig(topic).maxMessageBytes));
    this.#partition = partition;
    this.#partitionCount = broker.image.partitions(topic.topicId).length;
    this.#partitioner = partitionerOf(this.#partitionCount, {
      withLeader: partitionsWithLeader(broker, topic),
      random,
    });
    this.#nowMs = broker.clock.now();
  }

  /** Null when the record was taken. */
  put(record: IncomingRecord): ApiError | null {
    const partition = this.#partition ?? record.partition ?? this.#partitioner.partitionOf(record.key);
    if (partition >= this.#partitionCount) return partitionNotFound();
    this.records.add(partition, { ...record, timestamp: record.timestamp ?? this.#nowMs });
    return null;
  }
}
