import { setTimeout as sleep } from "node:timers/promises";
import type { Islands } from "../harness/systems/islands.ts";
import { BROKERS } from "../harness/clients/cluster.ts";
import { type Faults, PAUSE_MS_MAX } from "../harness/histories/faults.ts";
import type { SeededRandom } from "../harness/random.ts";
import { type ChaosCluster, CONTROLLER_ISLAND, ISLANDS } from "./cluster.ts";
import type { Member } from "./member.ts";

/** Some partitions outlast a broker's session, and the lag after which a follower leaves the ISR. */
const PARTITION_MS_MAX = 8000;

/** The process faults of `make histories`. `survivors` are paused, but never killed or stopped. */
export function processFaults(cluster: ChaosCluster, survivors: readonly Member[]): Faults {
  const mortal = (members: readonly Member[]): Member[] => members.filter((one) => !survivors.includes(one));
  const brokers = mortal(cluster.brokers);
  const kill = async (members: readonly Member[]): Promise<void> => {
    await Promise.all(members.map((one) => one.restart("SIGKILL")));
  };
  const always: Faults = {
    "broker killed": (random) => kill([random.pick(brokers)]),
    "broker stopped": (random) => random.pick(brokers).restart("SIGTERM"),
    "broker paused": (random) => random.pick(cluster.brokers).pause(random.between(500, PAUSE_MS_MAX.broker)),
  };
  if (survivors.length > 0) return { ...always, "two brokers killed": () => kill(brokers) };
  return {
    ...always,
    "all brokers killed": () => kill(brokers),
    "controller and broker killed": (random) => kill([cluster.controller, random.pick(brokers)]),
  };
}

/** Packets are dropped silently: no connection is reset. */
export function networkFaults(cluster: ChaosCluster, islands: Islands): Faults {
  const hold = async (what: string, random: SeededRandom): Promise<void> => {
    const durationMs = random.between(1000, PARTITION_MS_MAX);
    cluster.note(`${what} for ${durationMs} ms`);
    await sleep(durationMs);
  };
  const nameOf = (island: number): string => cluster.members[island]!.options.name;
  const cutLinks = async (from: number, others: readonly number[], random: SeededRandom): Promise<void> => {
    const links = others.flatMap((to) => {
      const [out, back] = [
        { from, to },
        { from: to, to: from },
      ];
      return random.pick([[out], [back], [out, back]]);
    });
    const restores = links.map((link) => islands.cutLink(link));
    await hold(`dropping ${links.map((link) => `${nameOf(link.from)} to ${nameOf(link.to)}`).join(", ")}`, random);
    for (const restore of restores) restore();
  };
  return {
    "process isolated": async (random) => {
      const island = random.below(ISLANDS);
      islands.cut(island);
      await hold(`${nameOf(island)} isolated`, random);
      islands.heal(island);
    },
    // Clients still reach the broker, which may believe that it leads.
    "broker partitioned from controller": (random) => cutLinks(random.pick(BROKERS), [CONTROLLER_ISLAND], random),
    "broker partitioned from brokers": (random) => {
      const broker = random.pick(BROKERS);
      const others = BROKERS.filter((other) => other !== broker);
      return cutLinks(broker, random.chance(0.5) ? others : [random.pick(others)], random);
    },
  };
}
