import { run } from "../systems/jars.ts";
import { leadersOf } from "../protocol/log-ends.ts";
import { cpuSeconds, nowMs, residentBytes, sleep } from "../measurement/machine.ts";
import type { Row } from "../report/report.ts";
import { makeTopic, produceSurely, type RunningBroker, withConnection } from "../systems/system.ts";
import { Connection } from "../protocol/connection.ts";
import { fetchRecords, nextOffset, recordBatch } from "../protocol/requests.ts";
import { type Context, type Figures, note, type Pair, row, say } from "./context.ts";
import { deletingAfter } from "./topics.ts";
import { alternate, repeating, warmTurns, warmUp } from "./turns.ts";

const topic = "backlog";
const recordsPerBatch = 900;

async function fill(leader: RunningBroker, records: number): Promise<void> {
  const batch = recordBatch({ count: recordsPerBatch, valueBytes: 1024, timestampMs: Date.now() });
  await withConnection(leader, async (connection) => {
    let left = Math.ceil(records / recordsPerBatch);
    const send = async (): Promise<void> => {
      while (left-- > 0) await produceSurely(connection, { topic, partition: 0, batch });
    };
    await Promise.all([send(), send(), send(), send()]);
  });
}

/** Reads the partition from its start to its end; answers the bytes read and the leader's greatest memory. */
async function readAll(leader: RunningBroker): Promise<{ bytes: number; residentMax: number }> {
  const connection = new Connection(leader);
  let [offset, bytes, residentMax] = [0, 0, 0];
  for (;;) {
    const answer = await fetchRecords(connection, { topic, partition: 0, offset, maxBytes: 1_048_576 });
    if (answer.errorCode !== 0) throw new Error(`a fetch failed with error code ${answer.errorCode}`);
    const next = nextOffset(answer.records);
    if (next < 0 || offset >= answer.highWatermark) break;
    bytes += answer.records.length;
    offset = next;
    residentMax = Math.max(residentMax, residentBytes(leader.pid));
  }
  connection.close();
  return { bytes, residentMax };
}

export const BACKLOG_WORKLOAD = "read a backlog";

/** Runs `use` while each system has a partition of `backlogRecords` records. */
export async function withBacklogs(context: Context, pairs: readonly Pair[], use: () => Promise<void>): Promise<void> {
  const [pair, ...others] = pairs;
  if (pair === undefined) {
    // The kernel would otherwise write the backlogs to disk during the first rounds.
    await run("sync", []);
    return await use();
  }
  await deletingAfter(pair, [topic], async () => {
    await makeTopic(pair.running.brokers[0] as RunningBroker, { name: topic, partitions: 1 });
    await fill(await leaderOf(pair), context.extent.backlogRecords);
    await withBacklogs(context, others, use);
  });
}

const leaderOf = async ({ running }: Pair): Promise<RunningBroker> => (await leadersOf(running, topic))[0]!;

/** Within {@link withBacklogs}: warms up, then calls `seen` with each round's megabytes per leader CPU-second. */
export const backlogRuns = (
  context: Context,
  pairs: readonly Pair[],
  seen: (pair: Pair, megabytes: number) => void,
): Promise<void> =>
  warmTurns<number>(context, pairs, {
    workload: BACKLOG_WORKLOAD,
    async measure(pair, { windowMs }) {
      const leader = await leaderOf(pair);
      const [cpu, endMs] = [cpuSeconds([leader.pid]), nowMs() + windowMs];
      let bytes = 0;
      while (nowMs() < endMs) bytes += (await readAll(leader)).bytes;
      return bytes / 1e6 / (cpuSeconds([leader.pid]) - cpu);
    },
    figureOf: (megabytes) => megabytes,
    describe: ({ system }, megabytes) => `${system.name}: read ${Math.round(megabytes)} MB per leader CPU-second`,
    seen,
  });

/** The same records, read by a consumer group. */
async function consumeAll(context: Context, pairs: readonly Pair[], consumed: Figures): Promise<void> {
  const { consume } = context.client;
  if (consume === null) return;
  const read = ({ running }: Pair) => consume(running, { topic, records: context.extent.backlogRecords });
  const round = repeating(async (pair) => (await read(pair)).megabytes);
  await warmUp(context, pairs, "read a backlog with a consumer group", round);
  await alternate(context, pairs, async (pair) => {
    const { megabytes, brokerCpuSeconds } = await read(pair);
    const efficiency = megabytes / brokerCpuSeconds;
    say(`${pair.system.name}: a group read ${Math.round(efficiency)} MB per broker CPU-second`);
    note(consumed, pair.system.name, efficiency);
  });
}

/** What reading a long backlog costs the leader: CPU time, and memory that it did not hold before. */
export async function backlogFigures(context: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const [growth, perCpu, consumed]: [Figures, Figures, Figures] = [{}, {}, {}];
  await withBacklogs(context, pairs, async () => {
    // Memory grows during the first read, so it is measured before the warm-up.
    for (const pair of pairs) {
      const leader = await leaderOf(pair);
      await sleep(3000);
      const before = residentBytes(leader.pid);
      note(growth, pair.system.name, Math.max(0, ((await readAll(leader)).residentMax - before) / 1e6));
    }
    await backlogRuns(context, pairs, ({ system }, megabytes) => note(perCpu, system.name, megabytes));
    await consumeAll(context, pairs, consumed);
  });
  return [
    row(growth, {
      group: "Consume",
      figure: "leader memory added by reading a backlog",
      unit: "MB",
      better: "less",
    }),
    row(perCpu, {
      group: "Consume",
      figure: "read a backlog, per leader CPU-second",
      unit: "MB",
      better: "more",
    }),
    row(consumed, {
      group: "Consume",
      figure: "read a backlog from the page cache with a consumer group, per broker CPU-second",
      unit: "MB",
      better: "more",
    }),
  ];
}
