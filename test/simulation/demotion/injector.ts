import type { SimulatedCluster } from "../world/cluster.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import type { Way } from "../world/network.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { SeededRandom } from "../../harness/random.ts";

type Hosts = readonly { readonly host: number }[];

interface Target {
  readonly victims: readonly BrokerSlot[];
  readonly peer: BrokerSlot;
  readonly endMs: number;
}

const waysBetween = (some: Hosts, others: Hosts): Way[] =>
  some.flatMap(({ host: from }) =>
    others.flatMap(({ host: to }) => [
      { from, to },
      { from: to, to: from },
    ]),
  );

/** Injects faults that last until `endMs`. */
export class Injector {
  /** One broker, or the brokers of one node. */
  readonly victims: readonly BrokerSlot[];
  readonly others: readonly BrokerSlot[];
  /** A healthy broker that replicates to or from the first victim. */
  readonly peer: BrokerSlot;
  readonly endMs: number;
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;

  constructor(cluster: SimulatedCluster, { victims, peer, endMs }: Target, random: SeededRandom) {
    this.victims = victims;
    this.others = cluster.brokers.filter((slot) => !victims.includes(slot));
    this.peer = peer;
    this.endMs = endMs;
    this.#cluster = cluster;
    this.#random = random;
  }

  slowDisks(slots: readonly BrokerSlot[], delayMs: number = this.#random.pick([800, 2000])): void {
    for (const { device } of slots) {
      device.writeDelayUs = delayMs * this.#random.between(900, 1100);
      this.#atEnd(() => void (device.writeDelayUs = 0));
    }
  }

  hangDisks(): void {
    for (const { device } of this.victims) device.stalledUntilUs = this.endMs * 1000;
  }

  hangFsyncs(): void {
    for (const { device } of this.victims) device.syncsStalledUntilUs = this.endMs * 1000;
  }

  /** For 3 of every 18 s, which is less than the slow time of a suspect. */
  slowFsyncsRepeatedly(): void {
    if (this.#remainingMs <= 0) return;
    for (const { device } of this.victims) {
      device.syncDelayUs = 1_600_000;
      this.#after(3000, () => void (device.syncDelayUs = 0));
    }
    this.#after(18_000, () => this.slowFsyncsRepeatedly());
  }

  cutFrom(hosts: Hosts, options?: { passesSmallPackets: boolean }): void {
    const { network } = this.#cluster;
    const ways = waysBetween(this.victims, hosts);
    for (const way of ways) network.cut(way, options);
    this.#atEnd(() => network.heal(ways));
  }

  cutFromController(): void {
    this.cutFrom(this.#cluster.controllers);
  }

  dropLargePackets(): void {
    this.cutFrom(this.others, { passesSmallPackets: true });
  }

  slowLinks(ways: readonly Way[] = waysBetween(this.victims, this.others)): void {
    const { network } = this.#cluster;
    network.delay(ways, this.#random.pick([400_000, 700_000]));
    this.#atEnd(() => network.delay(ways, 0));
  }

  slowAllLinks(): void {
    this.slowLinks(waysBetween(this.#cluster.brokers, this.#cluster.brokers));
  }

  pauseRepeatedly(rhythm: { pausedMs: number; runningMs: number }): void {
    if (this.#remainingMs <= 0) return;
    this.#pause(this.victims, Math.min(rhythm.pausedMs, this.#remainingMs));
    this.#after(rhythm.pausedMs + rhythm.runningMs, () => this.pauseRepeatedly(rhythm));
  }

  pauseOnce(durationMs: number = this.#random.between(500, 3000)): void {
    this.#pause(this.victims, durationMs);
  }

  /** As when a laptop sleeps. */
  pauseAll(): void {
    this.#pause([...this.#cluster.brokers, ...this.#cluster.controllers], this.#random.between(2000, 12_000));
  }

  roll([slot, ...rest]: readonly BrokerSlot[]): void {
    if (slot === undefined || this.#remainingMs <= 0) return;
    this.#cluster.stopBroker(slot, () => {
      const downMs = this.#random.between(100, 3000);
      this.#after(downMs, () => this.#cluster.startBroker(slot));
      this.#after(downMs + 2000, () => this.roll(rest));
    });
  }

  crashAndCatchUp(): void {
    for (const slot of this.victims) {
      this.#cluster.crashBroker(slot);
      this.#after(this.#random.between(5000, 10_000), () => this.#cluster.startBroker(slot));
      // The backlog keeps the disk busy.
      slot.device.slowness = 10;
      this.#atEnd(() => void (slot.device.slowness = 1));
    }
  }

  #pause(slots: readonly { life: { process: SimulatedProcess } | null }[], durationMs: number): void {
    for (const { life } of slots) {
      life?.process.pause();
      this.#after(durationMs + this.#random.below(50), () => life?.process.resume());
    }
  }

  get #remainingMs(): number {
    return this.endMs - this.#cluster.scheduler.nowUs / 1000;
  }

  #atEnd(run: () => void): void {
    this.#after(this.#remainingMs, run);
  }

  #after(delayMs: number, run: () => void): void {
    this.#cluster.scheduler.after(delayMs * 1000, null, run);
  }
}
