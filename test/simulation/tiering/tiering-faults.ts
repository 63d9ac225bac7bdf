import { isInternalTopic } from "#contract/internal-topics.ts";
import type { StoreOperation } from "#ports/testing/memory-object-store.ts";
import { FaultModel } from "../damage/fault-model.ts";
import type { PartitionFacts } from "../oracle/facts.ts";
import type { SimulatedClient } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import { type SimulatedObjectStore, StoreLink } from "../world/object-store.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { TieringPlan } from "./tiering-plan.ts";

/** The request that `deposeUploader` waits for: the put of such an object, or a list. */
type Step = "/segments/" | "/manifests/" | "/bundles/" | "/points/" | "list";

export interface TieringSetting {
  readonly client: SimulatedClient;
  readonly store: SimulatedObjectStore;
  readonly plan: TieringPlan;
  readonly hasReassignments: boolean;
  readonly sessionTimeoutMs: number;
}

/** The faults of the object store, and the elections and changes that are dangerous for a tiered topic. */
export class TieringFaults {
  readonly #cluster: SimulatedCluster;
  readonly #setting: TieringSetting;
  readonly #random: SeededRandom;
  readonly #model: FaultModel;
  /** What the topics that stay must have in the end. */
  readonly #finalConfig: Record<string, string> = {};
  #awaitedStep: Step | null = null;
  #isOver = false;

  constructor(cluster: SimulatedCluster, setting: TieringSetting, random: SeededRandom) {
    this.#cluster = cluster;
    this.#setting = setting;
    this.#random = random;
    this.#model = new FaultModel(cluster.oracle.facts, cluster.brokers, setting);
  }

  start(): void {
    const { plan } = this.#setting;
    this.#next();
    if (plan.enablesAtMs !== null) this.#change(plan.enablesAtMs, { "remote.storage.enable": "true" });
  }

  stop(): void {
    this.#isOver = true;
    for (const link of this.#setting.store.links) Object.assign(link, new StoreLink());
    if (Object.keys(this.#finalConfig).length === 0) return;
    for (const delayMs of [0, 2000, 6000, 12_000]) {
      this.#cluster.scheduler.after(delayMs * 1000, null, () => this.#setting.client.configure(this.#finalConfig));
    }
  }

  /** See `ObjectStoreListener.sending`. */
  sending(broker: number, operation: StoreOperation, key: string): number {
    const step = this.#awaitedStep;
    const isAwaited =
      step === "list" ? operation === "list" : step !== null && operation === "put" && key.includes(step);
    if (!isAwaited || this.#isOver) return 0;
    this.#awaitedStep = null;
    const heldMs = this.#setting.sessionTimeoutMs + this.#random.between(-200, 1200);
    this.#cluster.say(`broker-${broker} is isolated, and its ${operation} is held for ${heldMs} ms`);
    this.#isolate([this.#cluster.brokers[broker] as BrokerSlot], heldMs + this.#random.between(200, 2500));
    return heldMs;
  }

  #next(): void {
    const { intervalMs, kinds } = this.#setting.plan;
    this.#later(intervalMs * (0.1 - Math.log(1 - this.#random.next() * 0.999)), () => {
      const kind = this.#random.pick(kinds);
      this.#cluster.oracle.facts.counters.faults++;
      this.#cluster.say(`fault ${kind}`);
      this[kind]();
      this.#next();
    });
  }

  /** Does nothing after the last fault, when everything has been repaired. */
  #later(delayMs: number, run: () => void): void {
    this.#cluster.scheduler.after(delayMs * 1000, null, () => {
      if (!this.#isOver) run();
    });
  }

  #change(delayMs: number, config: Readonly<Record<string, string>>): void {
    Object.assign(this.#finalConfig, config);
    this.#later(delayMs, () => this.#setting.client.configure(config));
  }

  #degrade<Field extends keyof StoreLink>(links: readonly StoreLink[], field: Field, value: StoreLink[Field]): void {
    for (const link of links) link[field] = value;
    this.#later(this.#random.between(300, 6000), () => {
      for (const link of links) link[field] = new StoreLink()[field];
    });
  }

  #oneOrAllLinks(): readonly StoreLink[] {
    const { links } = this.#setting.store;
    return this.#random.chance(0.5) ? links : [this.#random.pick(links)];
  }

  /** From the other brokers and the controllers. The brokers still reach the store and the clients. */
  #isolate(slots: readonly BrokerSlot[], durationMs: number): void {
    const { brokers, controllers, network } = this.#cluster;
    const others = [...brokers.filter((slot) => !slots.includes(slot)), ...controllers];
    const ways = slots.flatMap((slot) =>
      others.flatMap(({ host }) => [
        { from: slot.host, to: host },
        { from: host, to: slot.host },
      ]),
    );
    for (const way of ways) network.cut(way);
    this.#later(durationMs, () => network.heal(ways));
  }

  protected slowStore(): void {
    this.#degrade(this.#oneOrAllLinks(), "latencyMs", this.#random.pick([50, 200, 700]));
  }

  protected failCalls(): void {
    this.#degrade(this.#oneOrAllLinks(), "failureShare", this.#random.pick([0.1, 0.3, 0.6]));
  }

  protected repeatCalls(): void {
    this.#degrade(this.#setting.store.links, "repeatShare", 0.5);
  }

  protected corruptReads(): void {
    this.#degrade(this.#oneOrAllLinks(), "corruptShare", 0.3);
  }

  protected storeOutage(): void {
    this.#degrade(this.#setting.store.links, "isDown", true);
  }

  protected cutStore(): void {
    this.#degrade([this.#random.pick(this.#setting.store.links)], "isDown", true);
  }

  /** A leader is replaced in the middle of an upload, and its request arrives when its successor begins. */
  protected deposeUploader(): void {
    const ofBackup: Step[] = this.#setting.plan.isBackedUp ? ["/bundles/", "/bundles/", "/points/", "/points/"] : [];
    this.#awaitedStep = this.#random.pick<Step>(["/segments/", "/manifests/", "/manifests/", "list", ...ofBackup]);
  }

  /** A follower falls behind the store, and then is the only replica that the controller can elect. */
  protected electUnclean(): void {
    const cluster = this.#cluster;
    const { row } = this.#anyPartition() ?? {};
    const follower = cluster.brokers[row?.replicas.find((id) => id !== row.leader) ?? -1];
    if (row === undefined || row === null || follower === undefined) return;
    const others = cluster.brokers.filter((slot) => slot !== follower && row.replicas.includes(slot.id as never));
    const { client, sessionTimeoutMs } = this.#setting;
    const behindMs = sessionTimeoutMs + this.#random.between(300, 2000);
    const aloneMs = sessionTimeoutMs + this.#random.between(500, 3000);
    client.allowUnclean("true");
    cluster.crashBroker(follower);
    this.#later(behindMs, () => {
      this.#isolate(others, aloneMs);
      cluster.startBroker(follower);
    });
    this.#change(behindMs + aloneMs, { "unclean.leader.election.enable": "false" });
  }

  #anyPartition(): PartitionFacts | null {
    const { facts } = this.#cluster.oracle;
    const isStored = ({ remote, topicId }: PartitionFacts): boolean =>
      remote !== null || (this.#setting.plan.isBackedUp === true && !isInternalTopic(facts.nameOf(topicId)));
    const stored = [...facts.partitions.values()].filter((one) => isStored(one) && !facts.isVolatile(one.topicId));
    return stored.length === 0 ? null : this.#random.pick(stored);
  }

  /** A broker returns with an empty volume, if an intact copy of every record remains. */
  protected replaceDisk(): void {
    const cluster = this.#cluster;
    const slot = this.#random.pick(cluster.brokers);
    cluster.crashBroker(slot);
    this.#later(this.#random.pick([5, 300, 3000]), () => cluster.startBroker(slot));
    const mirrors = [...cluster.oracle.facts.partitions.values()].flatMap((one) => one.mirrors.get(slot.id) ?? []);
    if (!this.#model.admit(mirrors.map((mirror) => ({ mirror, contentAfter: () => null })))) return;
    cluster.say(`${slot.name} gets an empty volume`);
    cluster.oracle.stateDamaged(slot.id);
    cluster.oracle.facts.counters.diskFaults++;
    slot.volume.replace("", null);
  }

  /** The controller finds that its metadata may be a copy, so every topic gets a new generation. */
  protected restoreMetadata(): void {
    const cluster = this.#cluster;
    for (const slot of cluster.controllers) cluster.crashController(slot);
    cluster.store.identity = this.#random.id();
    this.#later(this.#random.between(20, 1000), () => {
      if (!cluster.activeController.isUp) cluster.startController(0);
    });
  }

  protected disableTiering(): void {
    this.#setting.client.configure({ "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" });
    this.#change(this.#random.pick([20, 1000, 5000]), { "remote.storage.enable": "true" });
  }

  /** Kafka requires that local retention equals total retention meanwhile. */
  protected disableCopy(): void {
    const { facts } = this.#cluster.oracle;
    const { config = {} } = facts.topics.get(this.#anyPartition()?.topicId ?? "") ?? {};
    if (config["remote.log.copy.disable"] === "true") return;
    const keys = ["local.retention.ms", "local.retention.bytes"];
    const retention = (valueOf: (key: string) => string) => Object.fromEntries(keys.map((key) => [key, valueOf(key)]));
    this.#setting.client.configure({ "remote.log.copy.disable": "true", ...retention(() => "-2") });
    const restored = { "remote.log.copy.disable": "false", ...retention((key) => config[key] ?? "-2") };
    this.#change(this.#random.between(500, 5000), restored);
  }
}
