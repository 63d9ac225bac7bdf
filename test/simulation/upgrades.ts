import { cyclePower } from "./wal/power-losses.ts";
import type { SimulatedCluster } from "./world/cluster.ts";
import type { BrokerSlot } from "./world/hosts.ts";
import { registering } from "./world/old-abilities.ts";
import type { SeededRandom } from "../harness/random.ts";

/** Share of the restarts after which all brokers lose power, while the replicas may still be following the change. */
const POWER_LOSS_SHARE = 0.5;

/** Rolls brokers back to a stand-in for 0.7.0 and upgrades them again, which ends and starts the synced default. */
export class Upgrades {
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;
  /** The brokers whose next process is old. */
  readonly #old = new Set<BrokerSlot>();
  readonly #isOldProcess = new WeakMap<object, boolean>();
  #isOver = false;

  constructor(cluster: SimulatedCluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#random = random;
    if (random.chance(0.5)) this.#old.add(random.pick(cluster.brokers));
    registering.isOld = () => this.#isOld();
  }

  start(): void {
    this.#later(this.#random.between(500, 3000), () => {
      const [old] = this.#old;
      const isRollback = old === undefined || this.#random.chance(0.15);
      const slot = isRollback ? this.#random.pick(this.#cluster.brokers) : old;
      if (isRollback) this.#old.add(slot);
      else this.#old.delete(slot);
      this.#cluster.say(`fault ${slot.name} is ${isRollback ? "rolled back" : "upgraded"}`);
      this.#restart(slot);
      this.start();
    });
  }

  /** `Faults.stop` starts the brokers that are still down. */
  stop(): void {
    this.#isOver = true;
  }

  /** A process keeps the version of its first registration. The brokers of a restored cluster are new. */
  #isOld(): boolean {
    const { brokers, scheduler } = this.#cluster;
    const slot = brokers.find(({ life }) => life?.process === scheduler.current);
    return slot !== undefined && this.#isOldProcess.getOrInsert(slot.life!.process, this.#old.has(slot));
  }

  #restart(slot: BrokerSlot): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const startAgain = (): void => {
      cluster.startBroker(slot);
      if (!random.chance(POWER_LOSS_SHARE)) return;
      this.#later(random.between(0, random.pick([200, 1500])), () => cyclePower(cluster, cluster.brokers, random));
    };
    const how = random.pick(["stops", "stops", "crashes", "loses power"]);
    if (how === "stops") return cluster.stopBroker(slot, startAgain);
    if (how === "loses power") return cyclePower(cluster, random.pick([[slot], cluster.brokers]), random);
    cluster.crashBroker(slot);
    this.#later(random.between(20, 400), startAgain);
  }

  #later(delayMs: number, run: () => void): void {
    this.#cluster.scheduler.after(delayMs * 1000, null, () => {
      if (!this.#isOver) run();
    });
  }
}
