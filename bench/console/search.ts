import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { RecordFilter } from "../../console/api/records.ts";
import { cpuSeconds, nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { leadersOf } from "../../test/harness/protocol/log-ends.ts";
import { recordBatch } from "../../test/harness/protocol/requests.ts";
import { makeTopic, produceSurely, type Running, withConnection } from "../../test/harness/systems/system.ts";
import { p99Of, SteadyProducer } from "../workloads/steady-batches.ts";
import { report, type Size, startCluster } from "./bench.ts";
import { ApiSession, startConsole } from "./console-process.ts";

const TOPIC = { name: "orders", partitions: 6, replicas: 1 };
const BATCH_RECORDS = 150;
const CITIES = ["Lisbon", "Oslo", "Nairobi", "Lima", "Osaka"];
/** The first record of each partition is the only one that has it. */
const NEEDLE = "customer-needle";

const FILTERS = [
  { kind: "text", source: NEEDLE, aim: "200" },
  { kind: "cel", source: `value.customer.id == "${NEEDLE}" && value.total > 10`, aim: "30" },
] as const;

/** About 400 bytes of JSON. */
const orderOf = (number: number, customer: string): string =>
  JSON.stringify({
    id: number,
    createdAt: new Date(1_800_000_000_000 + number * 1000).toISOString(),
    customer: { id: customer, email: `user${number % 9973}@example.com`, city: CITIES[number % CITIES.length] },
    items: [1, 2, 3].map((line) => ({ sku: `sku-${(number * line) % 10_007}`, quantity: line, price: 4.95 * line })),
    total: 20.5 + (number % 400),
    isPaid: number % 3 === 0,
    note: "Leave the parcel with a neighbor if the door is not answered.",
  });

/** Writes uncompressed batches, and returns the number of records. */
async function fill(cluster: Running, { searchedBytes }: Size): Promise<number> {
  await makeTopic(cluster.brokers[0]!, TOPIC);
  let count = 0;
  for (const [partition, leader] of (await leadersOf(cluster, TOPIC.name)).entries()) {
    await withConnection(leader, async (connection) => {
      for (let sizeBytes = 0; sizeBytes < searchedBytes / TOPIC.partitions;) {
        const records = Array.from({ length: BATCH_RECORDS }, (_, index) => {
          const customer = sizeBytes === 0 && index === 0 ? NEEDLE : `customer-${count % 99_991}`;
          return { key: `order-${count}`, value: orderOf(count++, customer), timestamp: Date.now() };
        });
        const batch = buildBatch(records);
        await produceSurely(connection, { topic: TOPIC.name, partition, batch });
        sizeBytes += batch.length;
      }
    });
  }
  return count;
}

type Searched = Readonly<Record<"megabytes" | "speed", number>>;

/** Searches the whole topic, newest first. The speed is in MB/s. @throws Error if the result is wrong. */
async function search(session: ApiSession, { kind, source }: RecordFilter, recordCount: number): Promise<Searched> {
  const query = { topic: TOPIC.name, partitions: null, isCommittedOnly: true, filter: { kind, source } };
  const events = session.read({ ...query, extent: { kind: "all" }, isNewestFirst: true, columns: [], limit: 50 });
  const startMs = nowMs();
  let [found, records, megabytes] = [0, 0, 0];
  for await (const { rows, tally } of events) {
    found += rows.length;
    records += tally.records;
    megabytes += tally.bytes / 1e6;
  }
  const speed = megabytes / ((nowMs() - startMs) / 1000);
  if (found === TOPIC.partitions && records === recordCount) return { megabytes, speed };
  throw new Error(`${kind} search found ${found} of ${TOPIC.partitions} matches in ${records}/${recordCount} records`);
}

/** The CPU time is that of the whole console process: fetching, the worker threads and the responses. */
export async function measureSearch(size: Size): Promise<void> {
  await using cluster = await startCluster({ isAlone: true });
  const recordCount = await fill(cluster, size);
  await using running = await startConsole(cluster);
  const session = await ApiSession.logIn(running);
  for (const filter of FILTERS) {
    const [rates, brokerRates, speeds]: [number[], number[], number[]] = [[], [], []];
    // There is no warm-up: the first round includes starting a worker and compiling its code.
    for (let round = 0; round < size.rounds; round++) {
      const [consoleSeconds, brokerSeconds] = [cpuSeconds([running.pid]), cpuSeconds(cluster.pids)];
      const { megabytes, speed } = await search(session, filter, recordCount);
      speeds.push(speed);
      rates.push(megabytes / (cpuSeconds([running.pid]) - consoleSeconds));
      brokerRates.push(megabytes / (cpuSeconds(cluster.pids) - brokerSeconds));
    }
    report(`${filter.kind} search`, rates, { unit: "MB per CPU-second of the console", aim: filter.aim });
    report("  for the broker", brokerRates, { unit: "MB per CPU-second" });
    report("  elapsed, with the console's limit on fetches", speeds, { unit: "MB/s" });
  }
}

/** The p99 latency of a steady producer with acks=all while `work` runs. */
async function produceP99(cluster: Running, work: () => Promise<unknown>): Promise<number> {
  const [leader] = await leadersOf(cluster, "steady");
  const producer = new SteadyProducer({ topic: "steady", leader: leader!, periodMs: 2, records: 10, recordBytes: 100 });
  const fromMs = nowMs();
  await work();
  const untilMs = nowMs();
  return p99Of(await producer.stop(), { fromMs, untilMs });
}

export async function measureProduceLatency(size: Size): Promise<void> {
  await using cluster = await startCluster();
  const recordCount = await fill(cluster, size);
  await makeTopic(cluster.brokers[0]!, { name: "steady", partitions: 1 });
  const [leader] = await leadersOf(cluster, "steady");
  const batch = recordBatch({ count: 1, valueBytes: 10, timestampMs: Date.now() });
  await withConnection(leader!, (connection) => produceSurely(connection, { topic: "steady", partition: 0, batch }));
  await using running = await startConsole(cluster);
  const session = await ApiSession.logIn(running);
  const withoutSearch = (): Promise<number> => produceP99(cluster, () => sleep(size.windowMs));
  await withoutSearch();
  const aloneMs: number[] = [];
  const duringMs = FILTERS.map((): number[] => []);
  const speeds = FILTERS.map((): number[] => []);
  for (let round = 0; round < size.rounds; round++) {
    aloneMs.push(await withoutSearch());
    for (const [at, filter] of FILTERS.entries()) {
      const work = async (): Promise<number> => speeds[at]!.push((await search(session, filter, recordCount)).speed);
      duringMs[at]!.push(await produceP99(cluster, work));
    }
  }
  report("produce p99 without a search", aloneMs, { unit: "ms" });
  for (const [at, { kind }] of FILTERS.entries()) {
    report(`produce p99 during a ${kind} search`, duringMs[at]!, { unit: "ms" });
    const ratios = duringMs[at]!.map((p99Ms, round) => p99Ms / aloneMs[round]!);
    report("  ratio", ratios, { unit: "×", aim: "within 1.5" });
    report("  speed of the search", speeds[at]!, { unit: "MB/s" });
  }
}
