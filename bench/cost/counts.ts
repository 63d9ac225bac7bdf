/* What processes do while they handle requests. Each function resolves to the counts per request of each process. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import path from "node:path";
import { promisify } from "node:util";
import { wakeUpsOf } from "../../test/harness/measurement/machine.ts";
import { endsWithBench, until } from "../../test/harness/systems/system.ts";

export const COUNTS = {
  produceRequests: "Produce requests",
  fetchRequests: "Fetch requests",
  frames: "replication frames",
  polledPartitions: "partitions polled by fetches",
  functionCalls: "JavaScript function calls",
  systemCalls: "system calls, without waits",
  wakeUps: "wake-ups",
  kernelCopyBytes: "bytes copied by the kernel",
  copyBytes: "bytes copied in the process",
  heapBytes: "bytes allocated on the V8 heap",
  mallocBytes: "bytes allocated by malloc",
  instructions: "user-space instructions",
} as const;

export type CountName = keyof typeof COUNTS;
export type Counts = Partial<Record<CountName, number>>;

export interface Counted {
  readonly pids: readonly number[];
  /** Holds the files of counters.c, counted-process.ts, strace and Callgrind. */
  readonly directory: string;
  readonly isNode: boolean;
  /** Sends requests, and resolves to their number. */
  send(): Promise<number>;
}

const execute = promisify(execFile);
const LIMIT = { limitMs: 60_000 };

/** The environment variables of a cluster whose heap allocations or function calls are counted. */
export const countingEnvironment = (directory: string): Record<string, string> => ({
  TIDEMARK_BENCH_COUNTS: directory,
  NODE_OPTIONS: `--import=${JSON.stringify(path.join(import.meta.dirname, "counted-process.ts"))}`,
});

/** The signals to which counted-process.ts replies, by the extension of the reply's file. */
const SIGNALS = { heap: "SIGUSR2", calls: "SIGURG" } as const;

async function replyOf<T>(pid: number, directory: string, extension: keyof typeof SIGNALS): Promise<T> {
  const file = path.join(directory, `${pid}.${extension}`);
  rmSync(file, { force: true });
  process.kill(pid, SIGNALS[extension]);
  return await until(`the file ${file}`, async () => JSON.parse(readFileSync(file, "utf8")) as T, LIMIT);
}

async function totalsOf(pid: number, { directory, isNode }: Counted): Promise<Counts> {
  const heapBytes = isNode ? await replyOf<number>(pid, directory, "heap") : 0;
  const counters = readFileSync(path.join(directory, `${pid}`));
  const [copyBytes, mallocBytes] = [Number(counters.readBigUInt64LE(0)), Number(counters.readBigUInt64LE(8))];
  return { wakeUps: wakeUpsOf(pid), copyBytes, heapBytes, mallocBytes };
}

const entriesOf = (counts: Counts): [CountName, number][] => Object.entries(counts) as [CountName, number][];

/** The counts that can be taken without slowing the processes down. */
export async function countMemory(counted: Counted): Promise<Counts[]> {
  const totals = (): Promise<Counts[]> => Promise.all(counted.pids.map((pid) => totalsOf(pid, counted)));
  const before = await totals();
  const requests = await counted.send();
  return (await totals()).map((after, index) =>
    Object.fromEntries(entriesOf(after).map(([name, total]) => [name, (total - before[index]![name]!) / requests])),
  );
}

export function sumOf(all: readonly Counts[]): Counts {
  const sum: Counts = {};
  for (const [name, count] of all.flatMap(entriesOf)) sum[name] = (sum[name] ?? 0) + count;
  return sum;
}

/** The brokers' functions that are called once for each thing counted. Counting costs the product nothing. */
export const COUNTED_FUNCTIONS = {
  produceRequests: ["ProduceOperation"],
  fetchRequests: ["FetchOperation"],
  frames: ["decodeSmall", "#startData"],
  polledPartitions: ["#pollPartition"],
} as const satisfies Partial<Record<CountName, readonly string[]>>;

/** V8 discards its optimized code to count calls, so this comes after the other counts. */
export async function countFunctionCalls({ pids, directory, send }: Counted): Promise<Counts[]> {
  const toggle = () => Promise.all(pids.map((pid) => replyOf<[string, number][]>(pid, directory, "calls")));
  await toggle();
  const requests = await send();
  return (await toggle()).map((calls) => {
    const perRequest = (some: typeof calls): number => some.reduce((sum, [, count]) => sum + count, 0) / requests;
    const counts: Counts = { functionCalls: perRequest(calls) };
    for (const [count, names] of Object.entries<readonly string[]>(COUNTED_FUNCTIONS)) {
      counts[count as CountName] = perRequest(calls.filter(([name]) => names.includes(name)));
    }
    return counts;
  });
}

/** How often a process calls these depends on timing. The wake-ups count them where they matter. */
const WAITS = /^(?:epoll_p?wait2?|futex)$/;
const COPIES = /^(?:p?(?:read|write)(?:v2?|64)?|sendto|recvfrom|sendmsg|recvmsg)$/;
/** A finished call in the output of `strace -f -e raw=all`. */
const CALL = /^\d+ +(?:<\.\.\. )?(\w+)[( ].*\) += (-1|\w+)/gm;

export function countTrace(trace: string, requests: number): Counts {
  let [calls, bytes] = [0, 0];
  for (const [, name, result] of trace.matchAll(CALL)) {
    if (!WAITS.test(name!)) calls++;
    if (COPIES.test(name!)) bytes += Math.max(0, Number(result));
  }
  return { systemCalls: calls / requests, kernelCopyBytes: bytes / requests };
}

export async function countSystemCalls({ pids, directory, send }: Counted): Promise<Counts[]> {
  const fileOf = (pid: number): string => path.join(directory, `${pid}.trace`);
  const tracers = pids.map((pid) => spawn("strace", ["-f", "-e", "raw=all", "-o", fileOf(pid), "-p", `${pid}`]));
  tracers.forEach(endsWithBench);
  for (const [told] of await Promise.all(tracers.map(({ stderr }) => once(stderr, "data")))) {
    if (!String(told).includes("attached")) throw new Error(`cannot trace a process: ${String(told).trim()}`);
  }
  const requests = await send();
  await Promise.all(tracers.filter((tracer) => tracer.kill("SIGINT")).map((tracer) => once(tracer, "close")));
  return pids.map((pid) => countTrace(readFileSync(fileOf(pid), "utf8"), requests));
}

/** Runs a program under Callgrind, which counts nothing until `countInstructions` tells it to. */
export const callgrindCommand = (directory: string): string[] => [
  "valgrind",
  "--quiet",
  "--tool=callgrind",
  "--instr-atstart=no",
  // Without it, vgdb cannot reach the followers that the C baseline forks.
  "--trace-children=yes",
  `--callgrind-out-file=${directory}/%p.callgrind`,
];

/** For processes that run under {@link callgrindCommand}. */
export async function countInstructions({ pids, directory, send }: Counted): Promise<Counts[]> {
  const tell = (...command: string[]) => Promise.all(pids.map((pid) => execute("vgdb", [`--pid=${pid}`, ...command])));
  await tell("instrumentation", "on");
  // Callgrind translates all code again, which is so slow that timers would fire more often than requests arrive.
  await send();
  await tell("zero");
  const requests = await send();
  await tell("dump");
  return pids.map((pid) => {
    const dump = readFileSync(path.join(directory, `${pid}.callgrind.1`), "utf8");
    return { instructions: Number(/^(?:summary|totals): (\d+)/m.exec(dump)![1]) / requests };
  });
}
