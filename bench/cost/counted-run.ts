/* One run of the counts: two clusters and the C baseline, each warm and with one request in flight. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { UNSYNCED } from "#contract/sync-default.ts";
import { root } from "../../test/harness/root.ts";
import { compiled, compiledFloor, withFloor } from "../baselines/floor.ts";
import { leadersOf } from "../../test/harness/protocol/log-ends.ts";
import type { Running } from "../../test/harness/systems/system.ts";
import { tidemarkSystem } from "../../test/harness/systems/tidemark-system.ts";
import {
  callgrindCommand,
  type Counted,
  countFunctionCalls,
  countingEnvironment,
  countInstructions,
  countMemory,
  type CountName,
  type Counts,
  countSystemCalls,
  sumOf,
} from "./counts.ts";
import { BASELINE_BATCHES, type CostLoad, type Driver, type LoadName, LOADS, Producers } from "./loads.ts";

export const ROLES = ["leader", "follower", "C leader", "C follower", "all brokers"] as const;
export type Role = (typeof ROLES)[number];
export type RunCounts = Partial<Record<LoadName, Partial<Record<Role, Counts>>>>;

/** In these loads every broker is both leader and follower. */
const MIXES: readonly LoadName[] = ["mix", "mix-sessions", "synced-mix"];
const REPLICATED: readonly LoadName[] = ["one-record", "one-batch", "synced-record", "synced-batch"];
/** The mixes come last: their partitions would add background work to the other loads. */
export const COUNTED_LOADS: readonly LoadName[] = [...REPLICATED, "backlog-large", ...MIXES];

const DIRECTORY = path.join(root, ".cache", "bench", `counts-${process.pid}`);
const REQUESTS = 300;
/** Timers and compilation add to some windows, so the lowest count of so many windows is taken. */
const WINDOWS = 3;
/** Brokers under Valgrind or strace must not be fenced for being slow. */
const CONFIG = { "broker.session.timeout.ms": "120000" };

async function lowestOf(count: () => Promise<Counts[]>): Promise<Counts[]> {
  const lowest = await count();
  for (let window = 1; window < WINDOWS; window++) {
    for (const [index, counts] of (await count()).entries()) {
      const known = lowest[index]!;
      for (const name of Object.keys(counts) as CountName[]) known[name] = Math.min(known[name]!, counts[name]!);
    }
  }
  return lowest;
}

async function countAll(counted: Counted, hasCallgrind: boolean): Promise<Counts[]> {
  if (hasCallgrind) return await countInstructions(counted);
  const memory = await lowestOf(() => countMemory(counted));
  const calls = await lowestOf(() => countSystemCalls(counted));
  return memory.map((counts, index) => ({ ...counts, ...calls[index] }));
}

async function sendWindow(driver: Driver): Promise<number> {
  let requests = 0;
  while (requests < REQUESTS) requests += await driver.slice();
  return requests;
}

/** The sum over all brokers. */
async function countMix(running: Running, name: LoadName, hasCallgrind: boolean): Promise<Counts> {
  const driver = await LOADS[name].start(running, name);
  const pids = running.brokers.map(({ pid }) => pid);
  const counted = { pids, directory: DIRECTORY, isNode: true, send: () => sendWindow(driver) };
  try {
    const counts = await countAll(counted, hasCallgrind);
    return sumOf(hasCallgrind ? counts : [...counts, ...(await countFunctionCalls(counted))]);
  } finally {
    driver.close();
  }
}

async function countBrokers(running: Running, name: LoadName, hasCallgrind: boolean): Promise<Counts[]> {
  const driver = await LOADS[name].start(running, name);
  const [leader] = await leadersOf(running, name);
  const followers = REPLICATED.includes(name) ? running.brokers.filter(({ id }) => id !== leader!.id).slice(0, 1) : [];
  const send = (): Promise<number> => sendWindow(driver);
  const pids = [leader!, ...followers].map(({ pid }) => pid);
  return await countAll({ pids, directory: DIRECTORY, isNode: true, send }, hasCallgrind).finally(() => driver.close());
}

async function countBaseline(name: LoadName, env: Record<string, string>, hasCallgrind: boolean): Promise<Counts[]> {
  const batches = BASELINE_BATCHES[name];
  if (batches === undefined) return [];
  const command = [...(hasCallgrind ? callgrindCommand(DIRECTORY) : []), await compiledFloor({ isPortable: true })];
  return await withFloor({ command, env }, (connection, pids) => {
    const producers = new Producers([{ connection, partition: 0 }], name);
    const send = (): Promise<number> => producers.send(batches, { requests: REQUESTS, inFlight: 1 });
    return countAll({ pids: pids.slice(0, 2), directory: DIRECTORY, isNode: false, send }, hasCallgrind);
  });
}

/** A program that starts brokers under Callgrind, and other processes directly. */
function writeLauncher(): string {
  const file = path.join(DIRECTORY, "launcher");
  const quoted = (words: readonly string[]): string =>
    words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
  const [node, callgrind] = [quoted([process.execPath]), quoted(callgrindCommand(DIRECTORY))];
  const script = `#!/bin/sh\ncase "$*" in *broker-main.js*) exec ${callgrind} ${node} "$@";; esac\nexec ${node} "$@"\n`;
  writeFileSync(file, script, { mode: 0o755 });
  return file;
}

async function countCluster(
  loads: readonly LoadName[],
  { config, hasCallgrind }: { config: Readonly<Record<string, string>>; hasCallgrind: boolean },
): Promise<RunCounts> {
  mkdirSync(DIRECTORY, { recursive: true });
  const env = {
    ...countingEnvironment(DIRECTORY),
    ...(hasCallgrind
      ? { TIDEMARK_BENCH_LAUNCHER: writeLauncher() }
      : { LD_PRELOAD: await compiled("bench/cost/counters.c", ["-shared", "-fPIC", "-fno-builtin"]) }),
  };
  const running = await tidemarkSystem.start(path.join(DIRECTORY, "cluster"), { env, config, isPackaged: true });
  const result: RunCounts = {};
  try {
    for (const name of loads) {
      if (MIXES.includes(name)) {
        result[name] = { "all brokers": await countMix(running, name, hasCallgrind) };
        continue;
      }
      const counts = [
        ...(await countBrokers(running, name, hasCallgrind)),
        ...(await countBaseline(name, env, hasCallgrind)),
      ];
      result[name] = Object.fromEntries(counts.map((one, index) => [ROLES[index]!, one]));
    }
  } finally {
    await running.stop();
    rmSync(DIRECTORY, { recursive: true, force: true });
  }
  return result;
}

/** With `hasCallgrind` it counts only instructions, for a single load: Callgrind stays slow once it has counted. */
export async function countRun(loads: readonly LoadName[], { hasCallgrind = false } = {}): Promise<RunCounts> {
  const selected = COUNTED_LOADS.filter((name) => loads.includes(name));
  const result: RunCounts = {};
  for (const [isSynced, names] of Map.groupBy(selected, (name) => (LOADS[name] as CostLoad).isSynced)) {
    // The synced loads have no setting, so that they count the default.
    const config = isSynced ? CONFIG : { ...CONFIG, ...UNSYNCED };
    Object.assign(result, await countCluster(names, { config, hasCallgrind }));
  }
  return result;
}
