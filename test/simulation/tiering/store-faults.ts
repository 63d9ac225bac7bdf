import type { SimulatedCluster } from "../world/cluster.ts";
import type { SimulatedObjectStore } from "../world/object-store.ts";
import type { SeededRandom } from "../../harness/random.ts";

const OF_TIERING = ["fill", "unmount", "loseObjects"] as const;
const OF_BACKUP = [...OF_TIERING, "disableBackup", "disableBackup", "jumpClock"] as const;
/** Fencing relies on lists of manifests and claims, and a lost pin looks like a removed one, so these stay. */
const LOSABLE = /\/(segments|bundles)\//;

/** Faults of the store's content, of the backup's setting and of clocks. One ends before the next begins. */
export class StoreFaults {
  readonly #cluster: SimulatedCluster;
  readonly #store: SimulatedObjectStore;
  readonly #random: SeededRandom;
  #end: (() => void) | null = null;
  #isOver = false;

  constructor(cluster: SimulatedCluster, store: SimulatedObjectStore, random: SeededRandom) {
    this.#cluster = cluster;
    this.#store = store;
    this.#random = random;
    store.listsByDirectory = random.chance(0.5);
  }

  /** These faults stop most uploads, so half of the seeds have none. */
  start(): void {
    if (this.#random.chance(0.5)) this.#next();
  }

  stop(): void {
    this.#isOver = true;
  }

  /** A fault keeps its duration after `stop`: brokers may miss a store that is empty only for a moment. */
  get isActive(): boolean {
    return this.#end !== null;
  }

  #next(): void {
    const { scheduler, oracle, backup } = this.#cluster;
    scheduler.after(this.#random.between(500, 5000) * 1000, null, () => {
      if (this.#isOver) return;
      const kind = this.#random.pick(backup === undefined ? OF_TIERING : OF_BACKUP);
      oracle.facts.counters.faults++;
      this.#cluster.say(`fault ${kind}`);
      this.#end = this[kind]();
      scheduler.after(this.#random.between(3000, 7000) * 1000, null, () => {
        this.#cluster.say(`fault ${kind} ends`);
        this.#end?.();
        this.#end = null;
        this.#next();
      });
    });
  }

  protected fill(): () => void {
    this.#store.isFull = true;
    return () => void (this.#store.isFull = false);
  }

  protected unmount(): () => void {
    return this.#store.unmount();
  }

  protected loseObjects(): () => void {
    const { objects, lost } = this.#store;
    const share = this.#random.pick([0.1, 0.5]);
    for (const key of objects.keys()) if (LOSABLE.test(key) && this.#random.chance(share)) lost.add(key);
    return () => lost.clear();
  }

  protected disableBackup(): () => void {
    const options = this.#cluster.backup!;
    this.#cluster.configureBackup({ ...options, settings: null });
    return () => this.#cluster.configureBackup(options);
  }

  /** Mostly on the machine of the usual backup coordinator. */
  protected jumpClock(): () => void {
    const { brokers, oracle } = this.#cluster;
    const { machine } = this.#random.chance(0.6) ? brokers[0]! : this.#random.pick(brokers);
    machine.jumpMs = this.#random.pick([-1, 1]) * this.#random.between(1000, 6000);
    oracle.facts.clocks.jumped(machine.jumpMs, oracle.facts.nowMs);
    return () => void (machine.jumpMs = 0);
  }
}
