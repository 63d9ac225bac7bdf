import { type NewRecord, sentSizeOf, sizeOf } from "../../client/producer/new-record.ts";
import type { Partitioner } from "../../client/producer/partitioner.ts";
import type { TopicProducer } from "../../client/producer/topic-producer.ts";

/** Of one partition. Topics may refuse larger batches. */
const BATCH_RECORDS_MAX = 2000;
const BATCH_BYTES_MAX = 512 * 1024;
/** What is sent at the same time to all partitions. It begins with what slow networks carry before a time-out. */
const ROUND_RECORDS_MAX = 60_000;
const ROUND_BYTES_FIRST = 512 * 1024;
const ROUND_BYTES_MAX = 16 * ROUND_BYTES_FIRST;
/** Rounds grow while they are answered sooner than this, and shrink when they take over twice as long. */
const ROUND_MS = 1000;
/** What may wait for the round under way before reading stops. */
const WAITING_RECORDS_MAX = ROUND_RECORDS_MAX;
const WAITING_BYTES_MAX = ROUND_BYTES_MAX;

interface Sending {
  readonly producer: Pick<TopicProducer, "leaders" | "send">;
  readonly choice: Partitioner;
}

const bytesOf = (records: readonly NewRecord[]): number => records.reduce((sum, one) => sum + sizeOf(one), 0);

/** Sends records in rounds, as large as what has come meanwhile. Each partition gets its own in order, by the batch. */
export class RecordSender {
  readonly #sending: Sending;
  readonly #waiting: NewRecord[] = [];
  #waitingBytes = 0;
  #roundBytes = ROUND_BYTES_FIRST;
  #running: Promise<void> | null = null;
  /** Called when a round has taken records out of those that wait, and after the last round. */
  #onTaken: () => void = () => undefined;
  fault: Error | null = null;
  /** Records that were given to us. */
  taken = 0;
  acked = 0;
  /** So many of them, counted from the first, are all acknowledged: where one that failed would go on. */
  safe = 0;
  ackedBytes = 0;

  constructor(sending: Sending) {
    this.#sending = sending;
  }

  get isFull(): boolean {
    return this.#waiting.length >= WAITING_RECORDS_MAX || this.#waitingBytes >= WAITING_BYTES_MAX;
  }

  add(record: NewRecord): void {
    this.#waiting.push(record);
    this.#waitingBytes += sizeOf(record);
    this.taken++;
    this.#running ??= this.#run();
  }

  /** Resolves when there is room again: the next round is read while the brokers write this one. */
  async room(): Promise<void> {
    while (this.isFull && this.fault === null && this.#running !== null) {
      // A race with #running would retain a promise for every round, for as long as the input keeps up.
      await new Promise<void>((resolve) => (this.#onTaken = resolve));
    }
  }

  async drained(): Promise<void> {
    while (this.#running !== null) await this.#running;
  }

  async #run(): Promise<void> {
    // What was read in one go is sent in one go.
    await Promise.resolve();
    try {
      while (this.#waiting.length > 0 && this.fault === null) await this.#sendSome();
    } catch (error) {
      this.fault ??= Error.isError(error) ? error : new Error(String(error));
    }
    this.#running = null;
    this.#onTaken();
  }

  async #sendSome(): Promise<void> {
    const { producer, choice } = this.#sending;
    const leaders = await producer.leaders();
    const taken = this.#take();
    const isCut = this.#waiting.length > 0;
    const startedAtMs = performance.now();
    const stray = taken.findIndex(({ partition }) => partition !== null && partition >= leaders.length);
    const records = stray < 0 ? taken : taken.slice(0, stray);
    await Promise.all([...choice.split(records, leaders)].map(([partition, group]) => this.#send(partition, group)));
    if (this.fault !== null) return;
    if (isCut) this.#roundBytes = nextRoundBytes(this.#roundBytes, performance.now() - startedAtMs);
    this.safe += records.length;
    if (stray < 0) return;
    throw new Error(`it has partitions 0 to ${leaders.length - 1}, not ${taken[stray]?.partition}`);
  }

  async #send(partition: number, records: readonly NewRecord[]): Promise<void> {
    try {
      for (const batch of batchesOf(records)) {
        if (this.fault !== null) return;
        await this.#sending.producer.send(partition, batch);
        this.acked += batch.length;
        this.ackedBytes += bytesOf(batch);
      }
    } catch (error) {
      this.fault ??= Error.isError(error) ? error : new Error(String(error));
    }
  }

  #take(): NewRecord[] {
    const count = countWithin(this.#waiting, 0, { records: ROUND_RECORDS_MAX, bytes: this.#roundBytes });
    const taken = this.#waiting.splice(0, count);
    this.#waitingBytes -= bytesOf(taken);
    this.#onTaken();
    return taken;
  }
}

function* batchesOf(records: readonly NewRecord[]): Generator<readonly NewRecord[]> {
  for (let from = 0; from < records.length;) {
    const count = countWithin(records, from, { records: BATCH_RECORDS_MAX, bytes: BATCH_BYTES_MAX });
    yield records.slice(from, from + count);
    from += count;
  }
}

/** How many records from there on keep to the limits; at least one. */
function countWithin(records: readonly NewRecord[], from: number, most: { records: number; bytes: number }): number {
  const end = Math.min(records.length, from + most.records);
  let bytes = 0;
  let at = from;
  for (; at < end; at++) {
    bytes += sentSizeOf(records[at]!);
    if (at > from && bytes > most.bytes) break;
  }
  return at - from;
}

function nextRoundBytes(roundBytes: number, tookMs: number): number {
  if (tookMs < ROUND_MS) return Math.min(ROUND_BYTES_MAX, roundBytes * 2);
  return tookMs > 2 * ROUND_MS ? Math.max(ROUND_BYTES_FIRST, roundBytes / 2) : roundBytes;
}
