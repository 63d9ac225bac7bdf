import { RecordBatchWriter, recordBytesMax, type WrittenRecord } from "#protocol/records/record-batch-writer.ts";

/** A record's position: its batch, and its index in the batch. */
export interface RecordPlace {
  readonly partition: number;
  readonly batch: RecordBatchWriter;
  readonly index: number;
}

/**
 * Gathers the records of one request in the batches in which they will be sent. The batches hold the records' bytes;
 * besides them, two numbers and a reference are kept for each record.
 */
export class RecordAccumulator {
  readonly #batchBytesMax: number;
  readonly #batches = new Map<number, RecordBatchWriter[]>();
  readonly #partitions: number[] = [];
  readonly #batchOf: RecordBatchWriter[] = [];
  readonly #indexes: number[] = [];
  #sizeBytes = 0;

  /** No batch grows beyond `batchBytesMax`, unless a single record is larger: that record gets its own batch. */
  constructor(batchBytesMax: number) {
    this.#batchBytesMax = batchBytesMax;
  }

  /** Number of records. */
  get count(): number {
    return this.#partitions.length;
  }

  /** Size of all batches. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The batches of each partition, in the order of their records. */
  get batches(): ReadonlyMap<number, readonly RecordBatchWriter[]> {
    return this.#batches;
  }

  add(partition: number, record: WrittenRecord): void {
    const batch = this.#batchFor(partition, record);
    this.#partitions.push(partition);
    this.#batchOf.push(batch);
    this.#indexes.push(batch.count);
    const before = batch.sizeBytes;
    batch.add(record);
    this.#sizeBytes += batch.sizeBytes - before;
  }

  /** The position of each record, in the order in which the records were added. */
  *places(): Generator<RecordPlace> {
    for (let at = 0; at < this.#partitions.length; at++) {
      yield { partition: this.#partitions[at]!, batch: this.#batchOf[at]!, index: this.#indexes[at]! };
    }
  }

  #batchFor(partition: number, record: WrittenRecord): RecordBatchWriter {
    let batches = this.#batches.get(partition);
    if (batches === undefined) {
      batches = [];
      this.#batches.set(partition, batches);
    }
    const last = batches.at(-1);
    const hasRoom = last !== undefined && last.sizeBytes + recordBytesMax(record) <= this.#batchBytesMax;
    if (hasRoom && last.fitsTimestamp(record.timestamp)) return last;
    const fresh = new RecordBatchWriter();
    batches.push(fresh);
    return fresh;
  }
}
