import { forceElections } from "./forced-elections.ts";
import type { SimulatedCluster } from "./world/cluster.ts";
import type { BrokerSlot } from "./world/hosts.ts";
import type { SeededRandom } from "./world/random.ts";

/** A late broker returns before or after the short waits of plan.ts have expired. */
const LATE_MS = [700, 1800, 4000];
/** Share of the seeds in which an administrator does not wait for the late broker. */
const FORCED_SHARE = 0.25;

/**
 * Takes all brokers down, and brings one of them back late. Independent faults rarely line up like this, although
 * only such outages make an election depend on log comparison and its waits.
 */
export class Outages {
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;
  /** Null: no election is forced. */
  readonly #forcing: SeededRandom | null;
  #isOver = false;

  constructor(cluster: SimulatedCluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#random = random;
    const forcing = random.split("forced elections");
    this.#forcing = forcing.chance(FORCED_SHARE) ? forcing : null;
  }

  start(): void {
    this.#later(this.#random.between(1000, 4000), () => this.#begin());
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

  #begin(): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const late = random.pick(cluster.brokers);
    const how = random.pick(["stops", "stops", "crashes", "loses power", "loses power"]);
    cluster.oracle.facts.counters.outages++;
    cluster.say(`fault outage: ${late.name} ${how}, and returns late`);
    late.isHeldDown = true;
    // A slow shutdown may outlast the outage. Until then the broker is held down, and does not start.
    if (how === "stops") cluster.stopBroker(late, () => cluster.startBroker(late));
    else if (how === "crashes") cluster.crashBroker(late);
    else cluster.powerOff([late.machine]);
    // After a delay, the other brokers have committed records without the late one.
    this.#later(how === "stops" ? 800 : random.pick([0, 0, 800]), () => this.#takeOthersDown(late));
  }

  #takeOthersDown(late: BrokerSlot): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const others = cluster.brokers.filter((slot) => slot !== late);
    const powerShare = random.pick([0, 0.5, 1, 1, 1]);
    const machines = others.filter(() => random.chance(powerShare)).map(({ machine }) => machine);
    if (machines.length > 0) cluster.powerOff(machines);
    for (const slot of others) {
      cluster.crashBroker(slot);
      this.#later(random.between(50, 400), () => this.#bringBack(slot));
    }
    const forcing = this.#forcing;
    if (forcing !== null) this.#later(forcing.between(100, 2000), () => forceElections(cluster, forcing));
    this.#later(random.pick(LATE_MS), () => {
      late.isHeldDown = false;
      this.#bringBack(late);
      this.start();
    });
  }

  #bringBack(slot: BrokerSlot): void {
    this.#cluster.powerOn(slot.machine);
    this.#cluster.startBroker(slot);
  }
}
