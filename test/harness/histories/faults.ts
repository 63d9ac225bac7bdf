import { setTimeout as sleep } from "node:timers/promises";
import { BROKERS, type Cluster } from "../clients/cluster.ts";
import type { SeededRandom } from "../random.ts";
import type { Worker } from "./worker.ts";

/** Faults by name, of which one is in progress at a time. */
export type Faults = Readonly<Record<string, (random: SeededRandom) => void | Promise<void>>>;

/** Some pauses outlast a broker's session, and some of a client also its membership and its transaction. */
export const PAUSE_MS_MAX = { broker: 7000, client: 12_000 };

export async function pause(signal: (name: NodeJS.Signals) => void, durationMs: number): Promise<void> {
  signal("SIGSTOP");
  await sleep(durationMs);
  signal("SIGCONT");
}

/** Each broker leads partitions, and coordinates transactions and groups. */
export const processFaults = (cluster: Cluster): Faults => ({
  "broker killed": (random) => cluster.killBroker(random.pick(BROKERS)),
  "broker stopped": (random) => cluster.signal(random.pick(BROKERS), "SIGTERM"),
  "broker paused": (random) => {
    const broker = random.pick(BROKERS);
    return pause((name) => cluster.signal(broker, name), random.between(500, PAUSE_MS_MAX.broker));
  },
  "all brokers killed": () => BROKERS.forEach((broker) => cluster.signal(broker, "SIGKILL")),
  "controller and broker killed": (random) => {
    cluster.signal("controller", "SIGKILL");
    cluster.signal(random.pick(BROKERS), "SIGKILL");
  },
});

export function clientFaults(workers: readonly Worker[]): Faults {
  const pauseClient = ({ current }: Worker, random: SeededRandom): Promise<void> =>
    pause((name) => current.kill(name), random.between(500, PAUSE_MS_MAX.client));
  return {
    "client killed": (random) => random.pick(workers).current.kill(),
    "client paused": (random) => pauseClient(random.pick(workers), random),
    "client paused and replaced": async (random) => {
      const worker = random.pick(workers);
      const paused = pauseClient(worker, random);
      worker.replace();
      await paused;
    },
  };
}

export interface Schedule {
  readonly random: SeededRandom;
  /** By the wall clock. */
  readonly endMs: number;
  /** Resolves when the cluster has recovered from a fault. */
  readonly settle: () => Promise<void>;
}

/**
 * Injects faults until `endMs`, and returns their names. The sets of faults run concurrently. Every fault of a set
 * occurs once before any is repeated, and the first round is completed even after `endMs`.
 */
export async function strike(sets: readonly Faults[], schedule: Schedule): Promise<string[]> {
  const struck: string[] = [];
  const inTurn = async (faults: Faults, random: SeededRandom): Promise<void> => {
    const names = Object.keys(faults);
    const left: string[] = [];
    for (let count = 0; count < names.length || Date.now() < schedule.endMs; count++) {
      if (left.length === 0) left.push(...names);
      const [name = ""] = left.splice(random.below(left.length), 1);
      await faults[name]?.(random.split(String(count)));
      struck.push(name);
      await sleep(random.between(1000, 3000));
      await schedule.settle();
      // The next fault is to find transactions under way.
      await sleep(random.between(1000, 5000));
    }
  };
  await Promise.all(sets.map((faults, at) => inTurn(faults, schedule.random.split(String(at)))));
  return struck;
}
