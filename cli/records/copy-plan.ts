import type { ReadRecord } from "../../client/consumer/read-record.ts";
import { type NewRecord, sentSizeOf, sizeOf } from "../../client/producer/new-record.ts";
import { type KeyHash, partitionOfKey } from "../../client/producer/partitioner.ts";
import { writeBatches } from "../../client/producer/produce-request.ts";
import { addSchemaIds, emptySchemaIds } from "../../client/schemas/schema-ids.ts";
import type { CodecName } from "../terminal/command-options.ts";
import type { PartitionerName } from "../terminal/partitioner-option.ts";
import { bytesText, counted } from "../terminal/units.ts";
import { LetterCheck } from "./letter-check.ts";
import { hasCleanupPolicy, limitOf, type TargetTopic } from "./target-topic.ts";

const BATCH_BYTES_MAX = 512 * 1024;
const EMPTY = Buffer.alloc(0);

export interface CopySettings {
  readonly sourcePartitionCount: number;
  readonly target: TargetTopic;
  /** Null is valid only for records without keys. */
  readonly partitioner: PartitionerName | null;
  readonly keepsTimestamps: boolean;
  readonly compression: CodecName;
}

/** The selected records of one source partition. */
export interface PlannedRange {
  readonly partition: number;
  readonly start: bigint;
  /** Exclusive. */
  end: bigint;
  records: number;
}

export const copyOf = (record: ReadRecord, settings: CopySettings): NewRecord => ({
  key: record.key,
  value: record.value,
  headers: record.headers.map(([name, value]) => [name ?? EMPTY, value]),
  partition: settings.partitioner === "same" ? record.partition : null,
  timestampMs: settings.keepsTimestamps ? Number(record.timestampMs) : null,
});

/** Half of the topic's limit leaves room for the batch header, and for data that grows when it is compressed. */
export const batchBytesOf = (target: TargetTopic): number =>
  Math.min(BATCH_BYTES_MAX, limitOf(target, "max.message.bytes") / 2);

/** Collects facts about the selected records, and checks them against the target. It keeps no record. */
export class CopyPlan {
  readonly settings: CopySettings;
  readonly schemaIds = emptySchemaIds();
  readonly #ranges = new Map<number, PlannedRange>();
  /** The hashes that put every key into its source partition. */
  readonly #sourceHashes = new Set<KeyHash>(["java", "librdkafka"]);
  readonly #letters: LetterCheck;
  #keyed = 0;
  #oldestMs = Number.POSITIVE_INFINITY;
  #newestMs = Number.NEGATIVE_INFINITY;
  #largest = { sizeBytes: 0, place: "" };
  records = 0;
  /** Of keys and values. */
  bytes = 0;

  constructor(settings: CopySettings) {
    this.settings = settings;
    this.#letters = new LetterCheck(settings.target);
  }

  /** Sorted by partition. */
  get ranges(): PlannedRange[] {
    return [...this.#ranges.values()].sort((a, b) => a.partition - b.partition);
  }

  /** The records of each partition must be added in order. */
  add(records: readonly ReadRecord[]): void {
    const batchBytes = batchBytesOf(this.settings.target);
    for (const record of records) {
      const { partition, offset, timestampMs } = record;
      const range = this.#ranges.getOrInsertComputed(partition, () => ({
        partition,
        start: offset,
        end: offset,
        records: 0,
      }));
      range.end = offset + 1n;
      range.records++;
      const copy = copyOf(record, this.settings);
      this.records++;
      this.bytes += sizeOf(copy);
      if (timestampMs >= 0n) this.#oldestMs = Math.min(this.#oldestMs, Number(timestampMs));
      this.#newestMs = Math.max(this.#newestMs, Number(timestampMs));
      if (record.key !== null) this.#addKey(record);
      if (sentSizeOf(copy) > batchBytes) this.#addLarge(record, copy);
      addSchemaIds(this.schemaIds, record);
      this.#letters.add(record);
    }
  }

  #addKey({ key, partition }: ReadRecord): void {
    this.#keyed++;
    for (const hash of this.#sourceHashes) {
      const hashed = partitionOfKey(key, this.settings.sourcePartitionCount, hash);
      if (hashed !== null && hashed !== partition) this.#sourceHashes.delete(hash);
    }
  }

  /** A large record gets its own batch, and the topic's limit applies after compression. */
  #addLarge({ topic, partition, offset }: ReadRecord, copy: NewRecord): void {
    const sizeBytes = writeBatches([copy], 0)[0]!.batch({ compression: this.settings.compression }).length;
    if (sizeBytes <= this.#largest.sizeBytes) return;
    this.#largest = { sizeBytes, place: `offset ${offset} of ${topic}-${partition}` };
  }

  /** Null unless exactly one hash matches the source. */
  get #sourceHash(): KeyHash | null {
    return this.#sourceHashes.size === 1 ? [...this.#sourceHashes][0]! : null;
  }

  /** The reasons why the copy must not start. */
  *errors(nowMs: number): Generator<string> {
    const { target, partitioner, keepsTimestamps } = this.settings;
    const topic = `topic ${target.name}`;
    yield* this.#letters.errors();
    if (partitioner === null && this.#keyed > 0) {
      const hint = this.#sourceHash === null ? "" : ` (the source's keys match ${this.#sourceHash})`;
      const remedy = `choose --partitioner java, librdkafka or same to match the producers of ${topic}`;
      yield `the records have keys; ${remedy}${hint}`;
    }
    const lastPartition = this.ranges.at(-1)?.partition ?? 0;
    if (partitioner === "same" && lastPartition >= target.partitionCount) {
      yield `${topic} has no partition ${lastPartition}; use --partitioner java or librdkafka`;
    }
    if (hasCleanupPolicy(target, "compact") && this.#keyed < this.records) {
      const keyless = counted(this.records - this.#keyed, "record");
      yield `${topic} is compacted, and rejects ${keyless} without a key; add --filter 'key != null'`;
    }
    const { sizeBytes, place } = this.#largest;
    if (sizeBytes > limitOf(target, "max.message.bytes")) {
      const remedy = `raise max.message.bytes to ${sizeBytes}, or change --compression`;
      yield `the record at ${place} (${bytesText(sizeBytes)}) is too large for ${topic}; ${remedy}`;
    }
    if (!keepsTimestamps) return;
    if (target.config?.get("message.timestamp.type") === "LogAppendTime") {
      yield `${topic} replaces timestamps (message.timestamp.type=LogAppendTime); omit --keep-timestamps`;
    }
    const distancesMs = {
      "message.timestamp.before.max.ms": nowMs - this.#oldestMs,
      "message.timestamp.after.max.ms": this.#newestMs - nowMs,
    };
    for (const [key, distanceMs] of Object.entries(distancesMs)) {
      if (distanceMs > limitOf(target, key)) yield `a timestamp exceeds ${key} of ${topic}; omit --keep-timestamps`;
    }
  }

  *warnings(nowMs: number): Generator<string> {
    const { target, partitioner, keepsTimestamps, sourcePartitionCount } = this.settings;
    const topic = `topic ${target.name}`;
    if (this.records === 0) yield "no record matches the selection";
    yield* this.#letters.warnings();
    if (target.config === null) yield `the limits of ${topic} are not checked, because the user lacks DESCRIBE_CONFIGS`;
    if (
      keepsTimestamps &&
      hasCleanupPolicy(target, "delete") &&
      nowMs - this.#oldestMs > limitOf(target, "retention.ms")
    ) {
      yield `with --keep-timestamps, some copies are older than retention.ms of ${topic}, and can expire at once`;
    }
    if (this.#keyed === 0) return;
    if (hasCleanupPolicy(target, "compact"))
      yield `${topic} is compacted, so each copy replaces the current value of its key`;
    if (partitioner === null || target.partitionCount === 1) return;
    if (partitioner === "same" && sourcePartitionCount !== target.partitionCount) {
      const counts = `the partition counts differ (${sourcePartitionCount} and ${target.partitionCount})`;
      yield `${counts}, so producers that hash keys choose other partitions than --partitioner same`;
    }
    if (partitioner !== "same" && this.#sourceHash !== null && this.#sourceHash !== partitioner) {
      yield `the source's keys match --partitioner ${this.#sourceHash}, not ${partitioner}`;
    }
  }
}
