import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { StoreLink } from "../world/object-store.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { RestoredCluster } from "./restored-cluster.ts";

const kinds = [
  "killBroker",
  "killBroker",
  "killAll",
  "killController",
  "losePower",
  "pauseBroker",
  "degradeStore",
] as const;

/** Faults during a restore. A restore takes little time, so its own steps trigger them. */
export class RestoreFaults {
  count = 0;
  readonly #restored: RestoredCluster;
  readonly #random: SeededRandom;
  #left: number;
  /** The faults that are not undone yet. */
  #active = 0;

  constructor(restored: RestoredCluster, random: SeededRandom) {
    this.#restored = restored;
    this.#random = random;
    this.#left = random.pick([0, 1, 2, 4]);
    const share = random.pick([0.01, 0.03, 0.08]);
    const latencyMs = random.pick([0, 10, 50]);
    for (const link of restored.source.links) link.latencyMs = latencyMs;
    restored.onProgress = () => {
      if (this.#left === 0 || !random.chance(share)) return;
      this.#left--;
      this.#after(random.next() * 30, () => this.#cause());
    };
  }

  /** Starts no more faults, and runs the cluster until all are undone. */
  end(): void {
    this.#left = 0;
    this.#restored.until(() => (this.#active === 0 ? null : "a fault lasts"));
  }

  #after(delayMs: number, run: () => void): void {
    this.#active++;
    this.#restored.cluster.scheduler.after(delayMs * 1000, null, () => {
      this.#active--;
      run();
    });
  }

  /** Soon, or after the session has expired. */
  #undo(undo: () => void): void {
    this.#after(this.#random.pick([20, 20, 300, 4500]), undo);
  }

  #cause(): void {
    const heals = REASSIGN_AFTER_KEY in this.#restored.cluster.config;
    const kind = heals && this.#random.chance(0.5) ? "outlastHealingWait" : this.#random.pick(kinds);
    this.count++;
    this.#restored.cluster.say(`fault ${kind}`);
    this[kind]();
  }

  protected killBroker(slot = this.#random.pick(this.#restored.cluster.brokers)): void {
    const { cluster } = this.#restored;
    cluster.crashBroker(slot);
    this.#undo(() => cluster.startBroker(slot));
  }

  /** A broker is down for longer than `replica.reassign.after.ms`, while the restore waits for its source. */
  protected outlastHealingWait(): void {
    const { cluster, source } = this.#restored;
    const slot = this.#random.pick(cluster.brokers);
    cluster.crashBroker(slot);
    for (const link of source.links) link.isDown = true;
    this.#after(Number(cluster.config[REASSIGN_AFTER_KEY]) + 2000, () => {
      for (const link of source.links) link.isDown = false;
      cluster.startBroker(slot);
    });
  }

  protected killAll(): void {
    for (const slot of this.#restored.cluster.brokers) this.killBroker(slot);
    this.killController();
  }

  protected killController(): void {
    const { cluster } = this.#restored;
    cluster.crashController(cluster.activeController);
    this.#undo(() => {
      if (!cluster.activeController.isUp) cluster.startController(this.#random.below(2));
    });
  }

  /** Markers are not synced, so the loss of all their copies may leave a transaction open, as in any cluster. */
  protected losePower(): void {
    const { cluster, topics } = this.#restored;
    const topic = topics.find(({ name }) => name === TRANSACTIONS_TOPIC);
    const writesMarkers =
      topic !== undefined && cluster.oracle.facts.partition(topic.topicId, 0).row?.awaitsRestore !== true;
    if (writesMarkers) return this.killBroker();
    const slots = this.#random.chance(0.5) ? cluster.brokers : [this.#random.pick(cluster.brokers)];
    const machines = slots.map(({ machine }) => machine);
    cluster.powerOff(machines);
    for (const machine of machines) this.#undo(() => cluster.powerOn(machine));
  }

  protected pauseBroker(): void {
    const { life } = this.#random.pick(this.#restored.cluster.brokers);
    life?.process.pause();
    this.#undo(() => life?.process.resume());
  }

  protected degradeStore(): void {
    const { source, cluster } = this.#restored;
    const { links } = this.#random.pick([source, cluster.objectStore ?? source]);
    const fault = this.#random.pick([{ isDown: true }, { failureShare: 0.3 }, { corruptShare: 0.2 }]);
    for (const link of links) Object.assign(link, fault);
    this.#after(this.#random.between(100, 2000), () => {
      for (const link of links) Object.assign(link, new StoreLink(), { latencyMs: link.latencyMs });
    });
  }
}
