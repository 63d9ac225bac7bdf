import { forceElections } from "./forced-elections.ts";
import type { SimulatedClient } from "./workload.ts";
import type { SimulatedCluster } from "./world/cluster.ts";
import type { BrokerSlot } from "./world/hosts.ts";
import type { SeededRandom } from "../harness/random.ts";

/**
 * - `lull`: before the first outage the disks are slow, and then the logs are idle.
 * - `write-back`: the late broker stops, and the others lose power just after the kernel has written one replica of
 *   each partition back. The election then has logs of different lengths to choose from.
 * - `blackout`: in the first outage all brokers lose power at once, which tears the transactions of copiers.
 */
export type OutageVariant = "lull" | "write-back" | "blackout";

/** A late broker returns before or after the short waits of plan.ts have expired. */
const LATE_MS = [700, 1800, 4000];
/** Share of the seeds in which an administrator does not wait for the late broker. */
const FORCED_SHARE = 0.25;
/** An fsync then takes a large part of the second between two background syncs. */
const LULL_SLOWNESS = 150;
const SLOW_MS = 1500;
/** Longer than the `log.unsynced.max.age.ms` of a seed with a lull. */
const LULL_MS = 2000;

/**
 * Takes all brokers down, and brings one of them back late. Independent faults rarely line up like this, although
 * only such outages make an election depend on log comparison and its waits.
 */
export class Outages {
  readonly #cluster: SimulatedCluster;
  readonly #client: SimulatedClient;
  #variant: OutageVariant | null;
  readonly #random: SeededRandom;
  /** Null: no election is forced. */
  readonly #forcing: SeededRandom | null;
  #isOver = false;

  constructor(
    cluster: SimulatedCluster,
    setting: { client: SimulatedClient; variant: OutageVariant | null },
    random: SeededRandom,
  ) {
    this.#cluster = cluster;
    this.#client = setting.client;
    this.#variant = setting.variant;
    this.#random = random;
    const forcing = random.split("forced elections");
    this.#forcing = forcing.chance(FORCED_SHARE) ? forcing : null;
  }

  start(): void {
    if (this.#variant === "lull") this.#lull();
    else this.#next();
  }

  /** `Faults.stop` starts the brokers that are still down. */
  stop(): void {
    this.#isOver = true;
  }

  #later(delayMs: number, run: () => void): void {
    this.#cluster.scheduler.after(delayMs * 1000, null, () => {
      if (!this.#isOver) run();
    });
  }

  #next(): void {
    this.#later(this.#random.between(1000, 4000), () => this.#begin());
  }

  /** The last write of a log often overlaps an fsync, and no later write makes the broker sync it. */
  #lull(): void {
    const { brokers, network } = this.#cluster;
    this.#cluster.say("fault lull: the disks are slow, and then no client reaches a broker");
    for (const { device } of brokers) device.slowness = LULL_SLOWNESS;
    this.#later(SLOW_MS + this.#random.between(0, 1000), () => {
      const ways = this.#client.hosts.flatMap((from) => brokers.map(({ host: to }) => ({ from, to })));
      for (const way of ways) network.cut(way);
      for (const { device } of brokers) device.slowness = 1;
      this.#later(LULL_MS, () => {
        network.heal(ways);
        this.#begin();
      });
    });
  }

  #begin(): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const late = random.pick(cluster.brokers);
    const ways = ["stops", "stops", "crashes", "loses power", "loses power"];
    const isBlackout = this.#variant === "blackout";
    const how = this.#variant === "write-back" ? "stops" : isBlackout ? "loses power" : random.pick(ways);
    cluster.oracle.facts.counters.outages++;
    cluster.say(`fault outage: ${late.name} ${how}, and returns late`);
    late.isHeldDown = true;
    // A slow shutdown may outlast the outage. Until then the broker is held down, and does not start.
    if (how === "stops") cluster.stopBroker(late, () => cluster.startBroker(late));
    else if (how === "crashes") cluster.crashBroker(late);
    else cluster.powerOff([late.machine]);
    if (isBlackout) return this.#takeOthersDown(late);
    // After a delay, the other brokers have committed records without the late one.
    this.#later(how === "stops" ? 800 : random.pick([0, 0, 800]), () => this.#takeOthersDown(late));
  }

  #takeOthersDown(late: BrokerSlot): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const others = cluster.brokers.filter((slot) => slot !== late);
    if (this.#variant === "write-back") this.#writeBackOneReplica();
    const isTotal = this.#variant === "write-back" || this.#variant === "blackout";
    if (this.#variant === "blackout") this.#variant = null;
    const powerShare = isTotal ? 1 : random.pick([0, 0.5, 1, 1, 1]);
    const machines = others.filter(() => random.chance(powerShare)).map(({ machine }) => machine);
    if (machines.length > 0) cluster.powerOff(machines);
    for (const slot of others) {
      cluster.crashBroker(slot);
      this.#later(random.between(50, 400), () => this.#bringBack(slot));
    }
    const forcing = this.#forcing;
    if (forcing !== null) this.#later(forcing.between(100, 2000), () => forceElections(cluster, forcing));
    this.#later(random.pick(this.#variant === "write-back" ? LATE_MS.slice(1) : LATE_MS), () => {
      late.isHeldDown = false;
      this.#bringBack(late);
      this.#next();
    });
  }

  #writeBackOneReplica(): void {
    const { brokers, oracle } = this.#cluster;
    for (const { row, mirrors } of oracle.facts.partitions.values()) {
      const inSync = (row?.isr ?? []).flatMap((id) => mirrors.get(id) ?? []);
      if (inSync.length === 0) continue;
      const { broker, folder } = this.#random.pick(inSync);
      brokers[broker]?.volume.writeBack(folder);
    }
  }

  #bringBack(slot: BrokerSlot): void {
    this.#cluster.powerOn(slot.machine);
    this.#cluster.startBroker(slot);
  }
}
