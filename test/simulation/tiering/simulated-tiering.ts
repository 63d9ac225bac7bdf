import { lookUpOffsets } from "../clients/offset-lookups.ts";
import { LookupOracle } from "../oracle/invariant-22-lookups.ts";
import { notTiered, type Untiered } from "../oracle/tiering-at-end.ts";
import type { TopicPlan } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import { type ObjectStoreListener, SimulatedObjectStore } from "../world/object-store.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { StoreFaults } from "./store-faults.ts";
import { TieringFaults, type TieringSetting } from "./tiering-faults.ts";

/** Mean time between two rewinds of a consumer. */
const REWIND_MS = 900;

/** Gives a cluster an object store, its faults, and clients that read the history. */
export class SimulatedTiering {
  /** An object was stored or deleted. */
  onChange: (key: string) => void = () => {};
  readonly #cluster: SimulatedCluster;
  readonly #setting: Omit<TieringSetting, "store">;
  readonly #random: SeededRandom;
  readonly #faults: TieringFaults;
  readonly #storeFaults: StoreFaults;
  #isOver = false;

  /** Must precede the start of the brokers. */
  constructor(cluster: SimulatedCluster, setting: Omit<TieringSetting, "store">, random: SeededRandom) {
    this.#cluster = cluster;
    this.#setting = setting;
    this.#random = random;
    const { tiering, facts } = cluster.oracle;
    const isOfTiering = (key: string): boolean =>
      !facts.backupGenerations.has(tiering.store.keys.parse(key)?.generation ?? "");
    const listener: ObjectStoreListener = {
      sending: (broker, operation, key) => this.#faults.sending(broker, operation, key),
      stored: (broker, key, bytes) => {
        this.onChange(key);
        if (isOfTiering(key)) tiering.stored(broker, key, bytes);
      },
      deleted: (keys) => {
        for (const key of keys) this.onChange(key);
        tiering.deleted(keys.filter(isOfTiering));
      },
      failed: () => {
        facts.counters.failedStoreCalls++;
      },
    };
    const brokerCount = cluster.brokers.length;
    const store = new SimulatedObjectStore(cluster.scheduler, random.split("store"), { brokerCount, listener });
    store.trace = cluster.trace;
    cluster.objectStore = store;
    this.#faults = new TieringFaults(cluster, { ...setting, store }, random.split("faults"));
    this.#storeFaults = new StoreFaults(cluster, store, random.split("store-faults"));
  }

  start({ name: topic, partitionCount }: TopicPlan): void {
    const observer = new LookupOracle(this.#cluster.oracle.facts);
    void lookUpOffsets(this.#setting.client.newClient("lookups", [topic]), { topic, partitionCount, observer });
    this.#faults.start();
    this.#storeFaults.start();
    this.#nextRewind();
  }

  stop(): void {
    this.#isOver = true;
    this.#faults.stop();
    this.#storeFaults.stop();
  }

  /** Null once the uploads have caught up, and the store has no orphans. Restore points and pins name `named`. */
  notWhole(named: ReadonlySet<string> = new Set()): Untiered {
    const { facts, tiering } = this.#cluster.oracle;
    if (this.#storeFaults.isActive) return "a fault has not ended";
    return notTiered(facts, tiering, { named, unlisted: this.#cluster.objectStore!.unlisted });
  }

  /** Consumers follow the log end, so only a rewind makes them read from the store. */
  #nextRewind(): void {
    const random = this.#random;
    this.#cluster.scheduler.after(random.below(2 * REWIND_MS) * 1000, null, () => {
      if (this.#isOver) return;
      const consumer = random.pick(this.#setting.client.consumers);
      const offset = random.chance(0.3) ? 0 : random.below(consumer.position + 1);
      for (const partition of this.#cluster.oracle.facts.partitions.values()) consumer.rewind(partition, offset);
      this.#nextRewind();
    });
  }
}
