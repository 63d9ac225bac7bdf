import { randomUUID } from "node:crypto";
import { untilEachEnds, writeToEach } from "../../test/harness/protocol/every-partition.ts";
import { nowMs, residentBytes, sleep } from "../../test/harness/measurement/machine.ts";
import type { Row } from "../report/report.ts";
import { run } from "../../test/harness/systems/jars.ts";
import {
  isAlive,
  makeTopic,
  type RunningBroker,
  type System,
  signal,
  until,
} from "../../test/harness/systems/system.ts";
import { type Context, row, type OnRound, type Pair, withSystem } from "./context.ts";

const TOPICS = 100;
/** Of each topic. */
const PARTITIONS = 100;
/** A broker closes unused files within a minute, and gives memory back half a minute after that. */
const REST_MS = 140_000;
/** By seven minutes after the last record, the first scrub has ended and the idle logs are flushed. */
const SETTLED_MS = 420_000;

/** A lone broker that leads 10,000 partitions. */
interface Host extends Pair {
  readonly broker: RunningBroker;
  readonly topics: readonly string[];
}

async function writeToAll({ running, topics }: Host, sequence: number): Promise<void> {
  for (const topic of topics) await writeToEach(running, topic, sequence);
}

/** Creates the partitions, and writes one record to each. */
async function hostOf(pair: Pair): Promise<Host> {
  // Numbered names collide in the hash table of Kafka's fetch sessions: opening one then takes many minutes.
  const topics = Array.from({ length: TOPICS }, () => randomUUID());
  const host = { ...pair, topics, broker: pair.running.brokers[0] as RunningBroker };
  for (const name of topics) await makeTopic(host.broker, { name, partitions: PARTITIONS, replicas: 1 });
  await writeToAll(host, 0);
  return host;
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
      const host = await hostOf({ system, running });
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

/** The idle memory of one broker with 10,000 partitions, and its startup after kill -9. */
export const manyPartitionRows = (system: System): Promise<Row[]> =>
  withSystem(system, { isAlone: true }, async (running) => {
    const host = await hostOf({ system, running });
    const rowOf = (name: string, value: number, unit: string): Row => {
      const figure = `broker with 10,000 partitions: ${name}`;
      return row({ [system.name]: [value] }, { group: "Many partitions", figure, unit, better: "less" });
    };
    const megabytesAfter = async (restMs: number): Promise<number> => {
      await sleep(restMs);
      return residentBytes(host.broker.pid) / 1e6;
    };
    const [idle, settled] = [await megabytesAfter(REST_MS), await megabytesAfter(SETTLED_MS - REST_MS)];
    // After a restart, the next write to each partition is the first in a new leader epoch.
    await writeToAll(host, 1);
    const stopped = await restart(host, { pid: host.broker.pid, by: "SIGTERM", end: 2 });
    await writeToAll(host, 2);
    const killed = await restart(host, { pid: stopped.pid, by: "SIGKILL", end: 3 });
    const killedAgain = await restart(host, { pid: killed.pid, by: "SIGKILL", end: 3 });
    return [
      rowOf("memory, idle, cold", idle, "MB"),
      rowOf("memory, idle for seven minutes, cold", settled, "MB"),
      rowOf("startup after kill -9", killed.startSeconds, "s"),
      rowOf("startup after a second kill -9", killedAgain.startSeconds, "s"),
    ];
  });
