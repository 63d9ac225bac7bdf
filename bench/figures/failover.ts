import path from "node:path";
import { startOnIslands } from "../systems/island-system.ts";
import { Islands } from "../systems/islands.ts";
import { root } from "../systems/jars.ts";
import { nowMs, sleep } from "../measurement/machine.ts";
import { Probe } from "../workloads/probe.ts";
import type { Row } from "../report/report.ts";
import { makeTopic, type Running, type RunningBroker, signal } from "../systems/system.ts";
import { type Context, type Figures, note, row, say, withSystem } from "./context.ts";

const partitions = 6;

/** A leader of some partition that is not the active controller: what a lone broker's death costs. */
function leaderOtherThan(running: Running, probe: Probe, controllerPid: number): RunningBroker {
  for (let partition = 0; partition < partitions; partition++) {
    const broker = running.brokers.find((candidate) => candidate.id === probe.leaderOf(partition));
    if (broker !== undefined && broker.pid !== controllerPid) return broker;
  }
  throw new Error("every partition is led by the controller's own process");
}

type Strike<R extends Running> = (running: R, probe: Probe, controllerPid: number) => void;

let topics = 0;

/** Causes a fault in a cluster under load. Resolves to the longest pause of the worst partition, in milliseconds. */
async function gapAfter<R extends Running>(running: R, strike: Strike<R>, name = `failover-${++topics}`) {
  await makeTopic(running.brokers[0] as RunningBroker, { name, partitions });
  const controllerPid = await running.controllerPid();
  const probe = new Probe(running, name, partitions);
  probe.start();
  try {
    if (!(await probe.untilServing(3000, 60_000))) throw new Error("the probe is not served");
    const atMs = nowMs();
    strike(running, probe, controllerPid);
    await sleep(1000);
    if (!(await probe.untilServing(3000, 90_000))) throw new Error("the probe is not served after the fault");
    return probe.longestGapMs(atMs);
  } finally {
    probe.stop();
  }
}

const signalLeader =
  (name: NodeJS.Signals): Strike<Running> =>
  (running, probe, controllerPid) =>
    signal(leaderOtherThan(running, probe, controllerPid).pid, name);

/** The failover time after kill -9 of a leader, in milliseconds. The cluster has one broker less afterwards. */
export const gapAfterKill = (running: Running): Promise<number> => gapAfter(running, signalLeader("SIGKILL"));

/** The failover time after SIGSTOP of a leader, in milliseconds. Resolves once that broker is in sync again. */
export async function gapAfterPause(running: Running): Promise<number> {
  const gapMs = await gapAfter(running, signalLeader("SIGSTOP"), "paused").finally(() => {
    for (const { pid } of running.brokers) signal(pid, "SIGCONT");
  });
  // The resumed broker still has the old ISRs in its metadata, so every broker is asked.
  for (const broker of running.brokers) await makeTopic(broker, { name: "paused", partitions });
  return gapMs;
}

interface Fault {
  readonly figure: string;
  readonly strike: Strike<Running>;
}

const faults: readonly Fault[] = [
  {
    figure: "failover time after kill -9 of a leader",
    strike: signalLeader("SIGKILL"),
  },
  {
    figure: "failover time after SIGSTOP of a leader (session timeout: Tidemark 4 s, Kafka 9 s)",
    strike: signalLeader("SIGSTOP"),
  },
  {
    figure: "failover time after kill -9 of the controller and a leader together",
    strike(running, probe, controllerPid) {
      const isBroker = running.brokers.some((broker) => broker.pid === controllerPid);
      signal(controllerPid, "SIGKILL");
      if (!isBroker) signal(leaderOtherThan(running, probe, controllerPid).pid, "SIGKILL");
    },
  },
];

/** Pauses that faults cause to a producer of 600 records a second on six partitions. */
export async function failoverFigures(context: Context): Promise<Row[]> {
  const rows: Row[] = [];
  for (const fault of faults) {
    const figures: Figures = {};
    for (let run = 0; run < Math.min(3, context.extent.runs); run++) {
      for (const system of context.systems) {
        const gapMs = await withSystem(system, { restartsBrokers: false }, (running) =>
          gapAfter(running, fault.strike),
        );
        say(`${system.name}: ${fault.figure}: ${Math.round(gapMs)} ms`);
        note(figures, system.name, gapMs);
      }
    }
    rows.push(row(figures, { group: "Failover", figure: `${fault.figure}, cold`, unit: "ms", better: "less" }));
  }
  if (context.systems.some(({ name }) => name === "Tidemark")) rows.push(await cutOffFigure(context));
  return rows;
}

/** Each broker in a network namespace of its own; Kafka is not measured so. */
async function cutOffFigure(context: Context): Promise<Row> {
  const figures: Figures = {};
  const about = { group: "Failover", unit: "ms", better: "less" } as const;
  const figure = "failover time after a network partition isolates a leader (session timeout: 4 s)";
  if (!Islands.arePossible()) {
    say("Tidemark: network partition not measured: network namespaces need Linux and root");
    return row(figures, { ...about, figure: `${figure}; not measured: network namespaces need Linux and root` });
  }
  for (let run = 0; run < Math.min(3, context.extent.runs); run++) {
    const cluster = await startOnIslands(path.join(root, ".cache", "bench", "islands"));
    try {
      const gapMs = await gapAfter(cluster, ({ islands }, probe, controllerPid) =>
        islands.cut(leaderOtherThan(cluster, probe, controllerPid).id),
      );
      say(`Tidemark: ${figure}: ${Math.round(gapMs)} ms`);
      note(figures, "Tidemark", gapMs);
    } finally {
      await cluster.stop();
    }
  }
  return row(figures, { ...about, figure });
}
