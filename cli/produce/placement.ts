import { TidemarkError } from "#base/errors.ts";
import type { NewRecord } from "../../client/producer/new-record.ts";
import type { PartitionerName } from "../terminal/partitioner-option.ts";
import type { LineFields } from "./json-record.ts";

export interface PlacementOptions {
  readonly partitioner?: PartitionerName;
  readonly partition?: number;
}

/** Applies `--partitioner` to lines of JSON. Without it, notices exported keys that may land in the wrong partition. */
export class Placement {
  readonly #topic: string;
  #options: PlacementOptions;
  #warning: string | null = null;
  #hasWarned = false;

  constructor(topic: string, options: PlacementOptions) {
    this.#topic = topic;
    this.#options = options;
  }

  /** Whether a record goes to the partition that its line names. */
  get keepsPartitions(): boolean {
    return (this.#options.partitioner ?? "same") === "same";
  }

  /**
   * Call it before the first record. If the topic lacks an exported partition, every record is placed by its key:
   * keeping the other partitions would put keys where no producer does.
   * @throws TidemarkError BAD_INPUT if an option rules that out.
   */
  fit({ lastPartition, partitionCount }: { lastPartition: number; partitionCount: number }): void {
    if (lastPartition < partitionCount) return;
    const lack = `topic ${this.#topic} has no partition ${lastPartition}`;
    if ((this.#options.partitioner ?? this.#options.partition) !== undefined) {
      throw new TidemarkError("BAD_INPUT", `${lack}; use --partitioner java or librdkafka`);
    }
    this.#options = { partitioner: "java" };
    this.#warning = `${lack}, so all records are placed by Java's hash of their keys, as with --partitioner java`;
  }

  /** @throws TidemarkError BAD_INPUT */
  place(record: NewRecord, fields: LineFields): NewRecord {
    const { partitioner } = this.#options;
    if (partitioner === undefined) {
      this.#warning ??= this.#riskOf(record, fields);
      return record;
    }
    if (partitioner !== "same") return { ...record, partition: null };
    if (record.partition !== null) return record;
    throw new TidemarkError("BAD_INPUT", "the line has no partition, which --partitioner same requires");
  }

  /** Returns a warning at most once. */
  takeWarning(partitionCount: number): string | null {
    if (this.#hasWarned || partitionCount === 1) return null;
    this.#hasWarned = this.#warning !== null;
    return this.#warning;
  }

  #riskOf({ key, partition }: NewRecord, { topic: source, keySchema, keyBase64 }: LineFields): string | null {
    // Only an exported record names its topic.
    if (key === null || typeof source !== "string") return null;
    const risk = `the producers of ${this.#topic} may use other partitions for these keys; choose --partitioner`;
    if (partition !== null) {
      const isKeyChanged = keySchema !== undefined && keyBase64 !== key.toString("base64");
      if (isKeyChanged) return `changed keys keep the partitions of the old keys, but ${risk} java or librdkafka`;
      if (source === this.#topic) return null;
      return `records of ${source} keep their partition numbers, but ${risk} java, librdkafka or same`;
    }
    if (this.#options.partition !== undefined) return null;
    return `records without a partition are placed by Java's hash, but ${risk} java or librdkafka`;
  }
}
