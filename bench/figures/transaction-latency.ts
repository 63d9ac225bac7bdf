import { producerEpochOf } from "#protocol/records/record-batch.ts";
import { Connection } from "../protocol/connection.ts";
import { leadersOf } from "../protocol/log-ends.ts";
import { nowMs } from "../measurement/machine.ts";
import type { Row } from "../report/report.ts";
import { fetchRecords, nextOffset } from "../protocol/requests.ts";
import { percentile } from "../measurement/statistics.ts";
import { makeTopic, type RunningBroker } from "../systems/system.ts";
import { TransactionalProducer } from "../protocol/transactional-producer.ts";
import { type Context, type Figures, note, type Pair, row, say } from "./context.ts";
import { repeating, warmUp } from "./turns.ts";

const topic = "transaction-latency";
const TRANSACTIONS = 200;
const FETCH_BYTES_MAX = 1_048_576;

/** Milliseconds from the request that commits. */
interface Commit {
  readonly answeredMs: number;
  readonly readMs: number;
}

/** Transactions of one record each, and a reader of what is committed. */
export class Commits {
  private readonly producer: TransactionalProducer;
  private readonly reader: Connection;
  private offset = 0;

  private constructor(producer: TransactionalProducer, reader: Connection) {
    this.producer = producer;
    this.reader = reader;
  }

  static async begin({ running }: Pick<Pair, "running">): Promise<Commits> {
    await makeTopic(running.brokers[0] as RunningBroker, { name: topic, partitions: 1 });
    const [leader] = await leadersOf(running, topic);
    const to = { leader: leader as RunningBroker, topic, partition: 0 };
    return new Commits(await TransactionalProducer.begin(topic, running.brokers, to), new Connection(to.leader));
  }

  /** A transaction whose commit begins once the reader waits for it. */
  async one(): Promise<Commit> {
    const value = Buffer.alloc(1024);
    await this.producer.write([value]);
    const { epoch } = this.producer;
    const read = this.readUntil(epoch);
    const startMs = nowMs();
    const [answeredMs, readMs] = await Promise.all([
      this.producer.commit().then(() => nowMs() - startMs),
      read.then(() => nowMs() - startMs),
    ]);
    return { answeredMs, readMs };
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

async function several(commits: Commits, count: number): Promise<Commit[]> {
  const seen: Commit[] = [];
  while (seen.length < count) seen.push(await commits.one());
  return seen;
}

const median = (values: readonly number[]): number =>
  percentile(
    values.toSorted((a, b) => a - b),
    0.5,
  );

/** How long it takes to commit a transaction. */
export async function transactionLatencyFigures(context: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const [answered, read]: [Figures, Figures] = [{}, {}];
  const commits = new Map<Pair, Commits>();
  for (const pair of pairs) commits.set(pair, await Commits.begin(pair));
  const round = repeating(async (pair) => (await several(commits.get(pair)!, TRANSACTIONS)).length);
  await warmUp(context, pairs, "transactions of one record", round);
  for (let run = 0; run < context.extent.runs; run++) {
    for (const [{ system }, begun] of commits) {
      const seen = await several(begun, TRANSACTIONS);
      const answeredMs = median(seen.map((commit) => commit.answeredMs));
      const readMs = median(seen.map((commit) => commit.readMs));
      say(`${system.name}: commit acknowledged after ${answeredMs.toFixed(2)} ms, read after ${readMs.toFixed(2)} ms`);
      note(answered, system.name, answeredMs);
      note(read, system.name, readMs);
    }
  }
  for (const begun of commits.values()) begun.close();
  const about = { group: "Transactions", unit: "ms", better: "less" } as const;
  return [
    row(answered, { ...about, figure: "transaction commit until the response, p50 latency" }),
    row(read, { ...about, figure: "transaction commit until a read_committed consumer has the record, p50 latency" }),
  ];
}
