/* node bench/main.ts brokers [BROKERS...]: the same traffic on clusters of several sizes. See bench/README.md. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { promisify } from "node:util";
import { Command } from "commander";
import { root } from "../../test/harness/root.ts";
import { Driver, PARTITIONS } from "../capacity/driver.ts";
import { driverProgram } from "../capacity/driver-build.ts";
import { describeMachine, nowMs, sleep, ThreadClock, wakeUpsOf } from "../../test/harness/measurement/machine.ts";
import { digits, markdownOf } from "../report/report.ts";
import { killStartedAtExit, makeTopic, type Running } from "../../test/harness/systems/system.ts";
import { packagedTidemark } from "../../test/harness/systems/tidemark-system.ts";
import { clusterMetricOf } from "../tiering/bench.ts";
import { countFunctionCalls, countingEnvironment, sumOf } from "./counts.ts";

const RATE = 500;
const DIRECTORY = path.join(root, ".cache", "bench", `brokers-${process.pid}`);

const command = new Command("make bench-brokers")
  .argument("[brokers...]", "the cluster sizes, each at least 3", ["3", "9", "18"])
  .option("--smoke", "test the run, with a fifth of each duration")
  .parse();
const sizes = (command.processedArgs[0] as string[]).map(Number);
if (!sizes.every((size) => Number.isInteger(size) && size >= 3)) command.error("a size must be an integer from 3");
const secondMs = command.opts<{ smoke?: true }>().smoke ? 200 : 1000;

const total = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);

/** CPU time and wake-ups during `work`, divided by its result. */
async function costOf({ pids }: Running, work: () => Promise<number>): Promise<{ cpuUs: number; wakeUps: number }> {
  using clock = new ThreadClock(pids);
  const [cpuUs, wakeUps] = [clock.microseconds(), total(pids.map(wakeUpsOf))];
  const units = await work();
  return { cpuUs: (clock.microseconds() - cpuUs) / units, wakeUps: (total(pids.map(wakeUpsOf)) - wakeUps) / units };
}

/** Without waits. strace would slow the brokers down, so that each call would carry more records. */
async function systemCallsOf(pids: readonly number[], work: () => Promise<number>): Promise<number> {
  const events = "raw_syscalls:sys_enter,syscalls:sys_enter_epoll_pwait,syscalls:sys_enter_futex";
  // perf counts from the shell's output until the end of its input.
  const perf = promisify(execFile)("perf", ["stat", "-x,", "-e", events, "-p", pids.join(), "sh", "-c", "echo; cat"]);
  await Promise.race([once(perf.child.stdout!, "data"), perf]);
  const units = await work().finally(() => perf.child.stdin!.end());
  const [all, ...waits] = (await perf).stderr.match(/^\d+(?=,)/gm)?.map(Number) ?? [];
  return (all! - total(waits)) / units;
}

const requestsOf = (running: Running, api: string): Promise<number> =>
  clusterMetricOf(running, `tidemark_kafka_request_duration_seconds_count{api="${api}"}`);

async function measure(running: Running): Promise<Record<string, number>> {
  const { brokers, pids } = running;
  await makeTopic(brokers[0]!, { name: "mix", partitions: PARTITIONS });
  await sleep(12 * secondMs);
  const idle = await costOf(running, () => sleep(10 * secondMs).then(() => secondMs / 100));
  using client = new Driver(await driverProgram("librdkafka"), running, "mix");
  const send = async (seconds: number, rate = RATE): Promise<number> =>
    (await client.round({ rate, durationMs: seconds * secondMs }))[0]!.length;
  // Each broker compiles its own code, and gets only its share of the records.
  for (const endMs = nowMs() + (12 + 3 * brokers.length) * secondMs; nowMs() < endMs;) await send(2, 4 * RATE);
  const [produces, fetches] = [await requestsOf(running, "Produce"), await requestsOf(running, "Fetch")];
  const [calls, records] = [await systemCallsOf(pids, () => send(5)), (5 * RATE * secondMs) / 1000];
  const counts = {
    "Produce requests per record": ((await requestsOf(running, "Produce")) - produces) / records,
    "Fetch requests per record": ((await requestsOf(running, "Fetch")) - fetches) / records,
    "system calls per record": calls,
  };
  const startMs = nowMs();
  const busy = await costOf(running, () => send(25));
  const deliveredRate = (25 * RATE * secondMs) / (nowMs() - startMs);
  const counted = { pids: brokers.map(({ pid }) => pid), directory: DIRECTORY, isNode: true, send: () => send(4) };
  return {
    "records delivered per second": deliveredRate,
    "CPU time per record, µs": busy.cpuUs,
    "replication frames per record": sumOf(await countFunctionCalls(counted)).frames!,
    ...counts,
    "wake-ups per record": busy.wakeUps,
    "idle: cores": idle.cpuUs / 1e6,
    "idle: wake-ups per second": idle.wakeUps,
  };
}

killStartedAtExit();
await systemCallsOf([process.pid], async () => 1).catch((error) => command.error(`cannot run perf: ${String(error)}`));
const columns: Record<string, number>[] = [];
for (const brokers of sizes) {
  // The first scrub starts after a minute, so it would fall into the measurement of the larger clusters only.
  const config = { "log.scrub.interval.ms": "-1" };
  const running = await packagedTidemark.start(DIRECTORY, { brokers, config, env: countingEnvironment(DIRECTORY) });
  try {
    columns.push(await measure(running));
  } finally {
    await running.stop();
  }
  console.error(`${brokers} brokers: ${JSON.stringify(columns.at(-1))}`);
}
const head = [`at ${RATE} records/s`, ...sizes.map((size) => `${size} brokers`)];
const rows = Object.keys(columns[0]!).map((name) => [name, ...columns.map((column) => digits(column[name]!))]);
console.log(markdownOf(head, rows));
console.log(`\n${describeMachine()}`);
