import { randomUUID } from "node:crypto";
import { untilEachEnds, writeToEach } from "../protocol/every-partition.ts";
import { cpuSeconds, nowMs, openFilesOf, residentBytes, sleep } from "../measurement/machine.ts";
import type { Row } from "../report/report.ts";
import { requestCosts } from "../workloads/request-costs.ts";
import { run } from "../systems/jars.ts";
import { isAlive, makeTopic, type Running, type RunningBroker, type System, signal, until } from "../systems/system.ts";
import { type Context, folderOf, type OnRound, type Pair, withSystem } from "./context.ts";
import { type About, Series } from "./series.ts";
import { repeating, warmUp } from "./turns.ts";

const [FEW, MANY] = [100, 10_000];
const COUNTS = [FEW, 1000, MANY];
/** Of each topic. */
const PARTITIONS = 100;
/** A broker closes unused files within a minute, and gives memory back half a minute after that. */
const REST_MS = 120_000;
/** By seven minutes after the last record, the first scrub has ended and the idle logs are flushed. */
const SETTLED_MS = 420_000;
const IDLE_WINDOW_MS = 20_000;
const SCRAPES = 5;
const config = { "group.initial.rebalance.delay.ms": "0" };

/** A lone broker that leads `count` partitions. */
interface Host extends Pair {
  readonly count: number;
  readonly broker: RunningBroker;
  readonly topics: readonly string[];
}

const series = (title: string): Series => new Series("partitions", title);
const about = (figure: string, unit: string): About => ({
  group: "Many partitions",
  figure: `broker with 10,000 partitions: ${figure}`,
  unit,
  better: "less",
});

async function writeToAll({ running, topics }: Host, sequence: number): Promise<void> {
  for (const topic of topics) await writeToEach(running, topic, sequence);
}

/** Creates the partitions, and writes one record to each. */
async function hostOf(pair: Pair, count: number): Promise<Host> {
  // Numbered names collide in the hash table of Kafka's fetch sessions: opening one then takes many minutes.
  const topics = Array.from({ length: count / PARTITIONS }, () => randomUUID());
  const host = { ...pair, count, topics, broker: pair.running.brokers[0] as RunningBroker };
  for (const name of topics) await makeTopic(host.broker, { name, partitions: PARTITIONS, replicas: 1 });
  await writeToAll(host, 0);
  return host;
}

async function restRows(hosts: readonly Host[], { restMs = REST_MS, state = "idle" } = {}): Promise<Row[]> {
  const [memory, idle, files] = [series("Memory, idle"), series("CPU usage, idle"), series("Open files")];
  await sleep(restMs);
  const before = hosts.map(({ broker }) => cpuSeconds([broker.pid]));
  await sleep(IDLE_WINDOW_MS);
  for (const [at, host] of hosts.entries()) {
    const { pid } = host.broker;
    idle.note(host, ((cpuSeconds([pid]) - before[at]!) / (IDLE_WINDOW_MS / 1000)) * 100);
    memory.note(host, residentBytes(pid) / 1e6);
    files.note(host, openFilesOf(pid));
  }
  return [
    ...memory.plotted(MANY, about(`memory, ${state}, cold`, "MB")),
    ...idle.plotted(MANY, about(`CPU usage, ${state}, cold`, "% of a core")),
    files.at(MANY, about(`open files and sockets, ${state}`, "files")),
  ];
}

async function requestRows(context: Context, hosts: readonly Host[]): Promise<Row[]> {
  const fetches = series("CPU time of a one-record fetch");
  const [answers, heartbeats, scrapes] = [series("Metadata"), series("Heartbeat"), series("Scrape")];
  for (const host of hosts) {
    const costs = await requestCosts(host.broker, { topics: host.topics, partitions: PARTITIONS }, (name, repeat) =>
      warmUp(context, [host], `${name} with ${host.count.toLocaleString("en-US")} partitions`, repeating(repeat)),
    );
    fetches.note(host, costs.fetch);
    answers.note(host, costs.metadata);
    heartbeats.note(host, costs.heartbeat);
    const { metricsUrl } = host.broker;
    for (let run = 0; run < SCRAPES && metricsUrl !== undefined && host.count === MANY; run++) {
      const startMs = nowMs();
      const text = await (await fetch(metricsUrl)).text();
      if (!text.includes("tidemark_partition_log_end_offset")) throw new Error(`no metrics: ${text.slice(0, 200)}`);
      scrapes.note(host, nowMs() - startMs);
    }
  }
  const growth = (of: Series, what: string): Row =>
    of.share({ count: MANY, base: FEW }, about(`CPU time of ${what}, relative to 100 partitions`, "%"));
  return [
    scrapes.at(MANY, about("duration of a metrics scrape", "ms")),
    ...fetches.plotted(MANY, about("CPU time of a one-record fetch in a session with all partitions", "µs")),
    growth(fetches, "a one-record fetch"),
    growth(answers, "a Metadata request for one topic"),
    growth(heartbeats, "a group heartbeat"),
  ];
}

interface Restart {
  /** The new process. */
  readonly pid: number;
  readonly stopSeconds: number;
  readonly startSeconds: number;
}

/** Ends the broker's process and has it started again. Each partition must then have `end` records. */
async function restart(
  host: Host,
  { pid, by, end }: { pid: number; by: NodeJS.Signals; end: number },
): Promise<Restart> {
  const signalledAtMs = nowMs();
  signal(pid, by);
  await until("the exit of the broker", async () => !isAlive(pid), { limitMs: 300_000 });
  const endedAtMs = nowMs();
  const served = untilEachEnds(host.broker, { topics: host.topics, partitions: PARTITIONS, end }).then(nowMs);
  const [next, servedAtMs] = await Promise.all([host.running.revive!(), served]);
  return { pid: next, stopSeconds: (endedAtMs - signalledAtMs) / 1000, startSeconds: (servedAtMs - endedAtMs) / 1000 };
}

/** Reports clean restarts of a single broker with new records in each of its 10,000 partitions. */
export async function cleanRestartRuns(context: Context, seen: OnRound<Restart>): Promise<void> {
  for (const system of context.systems) {
    await withSystem(system, { isAlone: true }, async (running) => {
      const host = await hostOf({ system, running }, MANY);
      let { pid } = host.broker;
      for (let round = 1; round <= context.extent.runs; round++) {
        context.signal?.throwIfAborted();
        // The shutdown should flush the new records, but not the creation of the partitions.
        await run("sync", []);
        await writeToAll(host, round);
        const restarted = await restart(host, { pid, by: "SIGTERM", end: round + 1 });
        seen(host, restarted);
        pid = restarted.pid;
      }
    });
  }
}

async function restartRows(hosts: readonly Host[]): Promise<Row[]> {
  const [stops, starts, recoveries, repeated] = [
    series("Stop"),
    series("Start after a clean stop"),
    series("Start after kill -9"),
    series("Start after a second kill -9"),
  ];
  for (const host of hosts) {
    await writeToAll(host, 1);
    const stopped = await restart(host, { pid: host.broker.pid, by: "SIGTERM", end: 2 });
    stops.note(host, stopped.stopSeconds);
    starts.note(host, stopped.startSeconds);
    await writeToAll(host, 2);
    const killed = await restart(host, { pid: stopped.pid, by: "SIGKILL", end: 3 });
    recoveries.note(host, killed.startSeconds);
    repeated.note(host, (await restart(host, { pid: killed.pid, by: "SIGKILL", end: 3 })).startSeconds);
  }
  return [
    stops.at(MANY, about("clean shutdown with new records in every partition", "s")),
    starts.at(MANY, about("startup after a clean shutdown", "s")),
    recoveries.at(MANY, about("startup after kill -9", "s")),
    repeated.at(MANY, about("startup after a second kill -9", "s")),
  ];
}

/** The idle cost and the restarts of one broker with 10,000 partitions. */
export const manyPartitionRows = (system: System): Promise<Row[]> =>
  withSystem(system, { isAlone: true }, async (running) => {
    const hosts = [await hostOf({ system, running }, MANY)];
    const settled = { restMs: SETTLED_MS - REST_MS - IDLE_WINDOW_MS, state: "idle for seven minutes" };
    return [...(await restRows(hosts)), ...(await restRows(hosts, settled)), ...(await restartRows(hosts))];
  });

/** What partitions cost a broker by being there. One broker for each count runs at the same time, to rest together. */
export async function hostingFigures(context: Context): Promise<Row[]> {
  const started: Running[] = [];
  const hosts: Host[] = [];
  try {
    for (const system of context.systems) {
      for (const count of COUNTS) {
        const running = await system.start(`${folderOf(system)}-${count}`, { isAlone: true, config });
        started.push(running);
        hosts.push(await hostOf({ system, running }, count));
      }
    }
    const largest = hosts.filter(({ count }) => count === MANY);
    return [...(await restRows(hosts)), ...(await requestRows(context, hosts)), ...(await restartRows(largest))];
  } finally {
    await Promise.all(started.map((running) => running.stop()));
  }
}
