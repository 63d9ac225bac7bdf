import { type ClosedCluster, connectionWithTopic, logInOnce, withClosedCluster } from "../systems/closed-cluster.ts";
import { rateOf } from "../workloads/pace.ts";
import { cpuSeconds, nowMs, sleep } from "../measurement/machine.ts";
import type { Row } from "../report/report.ts";
import { p99Of, type Span, SteadyProducer } from "../workloads/steady-batches.ts";
import { SteadyLogins } from "../workloads/steady-logins.ts";
import { type Context, row, say } from "./context.ts";

const LANES = 32;
const WINDOW_MS_MAX = 10_000;
/** With a smaller share of its rate, the client that logs in has not loaded the broker as the figure says. */
const KEPT_UP = 0.9;
const load = { topic: "orders", periodMs: 5, records: 10, recordBytes: 1024 };

/** `rate` is the number of authentications per second that run beside a producer. */
const ways = [
  { hasTls: false, how: "in plaintext", rate: 1000 },
  { hasTls: true, how: "over TLS", rate: 300 },
] as const;

type Trial = (typeof ways)[number] & { readonly runs: number; readonly windowMs: number };

async function mostLogins(cluster: ClosedCluster, { how, runs, windowMs }: Trial): Promise<Row> {
  const rates: number[] = [];
  await rateOf(windowMs / 2, LANES, () => logInOnce(cluster));
  for (let run = 0; run < runs; run++) {
    const cpu = cpuSeconds([cluster.pid]);
    const rate = await rateOf(windowMs, LANES, () => logInOnce(cluster));
    const each = ((cpuSeconds([cluster.pid]) - cpu) * 1e6) / ((rate * windowMs) / 1000);
    say(`Tidemark: ${Math.round(rate)} logins/s ${how}, ${Math.round(each)} µs of broker CPU time each`);
    rates.push(rate);
  }
  const figure = `SCRAM authentications at one broker, each on a new connection ${how}`;
  return row({ Tidemark: rates }, { group: "Authentication", figure, unit: "logins/s", better: "more" });
}

async function spanOf(work: Promise<unknown>): Promise<Span> {
  const fromMs = nowMs();
  await work;
  return { fromMs, untilMs: nowMs() };
}

/** What a producer feels of the logins of others. */
async function besideLogins(cluster: ClosedCluster, { how, rate, runs, windowMs }: Trial): Promise<Row[]> {
  const connection = await connectionWithTopic(cluster, load.topic);
  const producer = new SteadyProducer({ ...load, leader: cluster.entry.at }, connection);
  const logins = new SteadyLogins(cluster.entry);
  const logIn = async (): Promise<void> => {
    const reached = Math.round(await logins.run({ rate, windowMs }));
    say(`Tidemark: a steady ${reached} logins/s ${how}`);
    if (reached < rate * KEPT_UP) throw new Error(`the client reached only ${reached} of ${rate} logins/s ${how}`);
  };
  const spans: { quiet: Span; busy: Span }[] = [];
  try {
    await logIn();
    while (spans.length < runs) spans.push({ quiet: await spanOf(sleep(windowMs)), busy: await spanOf(logIn()) });
  } finally {
    await logins.end();
  }
  const sent = await producer.stop();
  const times = spans.map(({ busy }) => p99Of(sent, busy));
  const growths = spans.map(({ quiet, busy }) => p99Of(sent, busy) / p99Of(sent, quiet));
  const about = { group: "Authentication", better: "less" } as const;
  const figure = `produce p99 latency at 2,000 records/s during ${rate.toLocaleString("en-US")} logins/s ${how}`;
  return [
    row({ Tidemark: times }, { ...about, figure, unit: "ms" }),
    row({ Tidemark: growths }, { ...about, figure: `${figure}, relative to no logins`, unit: "×" }),
  ];
}

/** Of Tidemark alone. */
export async function loginRows({ extent }: Context): Promise<Row[]> {
  const rows: Row[] = [];
  for (const way of ways) {
    const trial = { ...way, runs: extent.runs, windowMs: Math.min(extent.windowMs, WINDOW_MS_MAX) };
    await withClosedCluster(way, async (cluster) => {
      rows.push(await mostLogins(cluster, trial), ...(await besideLogins(cluster, trial)));
    });
  }
  return rows;
}
