import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { BROKERS, type Cluster } from "../conformance/cluster.ts";
import type { Worker } from "./worker.ts";

/** Whom a fault strikes. Each broker leads partitions, and coordinates transactions and groups. */
interface Victims {
  readonly cluster: Cluster;
  readonly broker: number;
  readonly worker: Worker;
}

/** Some pauses outlast a broker's session, and some of a client also its membership and its transaction. */
const PAUSE_MS_MAX = { broker: 7000, client: 12_000 };

async function pause(signal: (name: NodeJS.Signals) => void, msMax: number): Promise<void> {
  signal("SIGSTOP");
  await sleep(randomInt(500, msMax));
  signal("SIGCONT");
}

const faults: Readonly<Record<string, (victims: Victims) => void | Promise<void>>> = {
  "broker killed": ({ cluster, broker }) => cluster.killBroker(broker),
  "broker stopped": ({ cluster, broker }) => cluster.signal(broker, "SIGTERM"),
  "broker paused": ({ cluster, broker }) => pause((name) => cluster.signal(broker, name), PAUSE_MS_MAX.broker),
  "all brokers killed": ({ cluster }) => BROKERS.forEach((broker) => cluster.signal(broker, "SIGKILL")),
  "controller and broker killed": ({ cluster, broker }) => {
    cluster.signal("controller", "SIGKILL");
    cluster.signal(broker, "SIGKILL");
  },
  "client killed": ({ worker }) => worker.current.kill(),
  "client paused": ({ worker: { current } }) => pause((name) => current.kill(name), PAUSE_MS_MAX.client),
  "client paused and replaced": async ({ worker }) => {
    const zombie = worker.current;
    const paused = pause((name) => zombie.kill(name), PAUSE_MS_MAX.client);
    worker.replace();
    await paused;
  },
};

const anyOf = <T>(items: readonly T[]): T => items[randomInt(items.length)]!;

/**
 * Strikes until `endMs` by the wall clock, and returns the names of the faults. Clients and the cluster are struck side
 * by side, each with every fault once before any comes again.
 */
export async function strike(cluster: Cluster, workers: readonly Worker[], endMs: number): Promise<string[]> {
  const struck: string[] = [];
  const inTurn = async (names: readonly string[]): Promise<void> => {
    const left: string[] = [];
    while (Date.now() < endMs) {
      if (left.length === 0) left.push(...names);
      const [name = ""] = left.splice(randomInt(left.length), 1);
      await faults[name]?.({ cluster, broker: anyOf(BROKERS), worker: anyOf(workers) });
      struck.push(name);
      await sleep(randomInt(1000, 3000));
      await cluster.untilInSync();
      // The next fault is to find transactions under way.
      await sleep(randomInt(1000, 5000));
    }
  };
  const sides = Map.groupBy(Object.keys(faults), (name) => name.startsWith("client"));
  await Promise.all([...sides.values()].map(inTurn));
  return struck;
}
