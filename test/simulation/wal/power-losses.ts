import type { ReplicaMirror } from "../oracle/replica-mirror.ts";
import { walFilesOf } from "../oracle/wal-entries.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { WalPlan } from "./wal-plan.ts";

const POLL_MS = 1;
const POLLS_MAX = 300;

const isCommitting = ({ volume }: BrokerSlot): boolean => walFilesOf(volume).some(({ dirty }) => dirty.length > 0);

/** These brokers' machines lose power at once, and return one by one. */
export function cyclePower(cluster: SimulatedCluster, slots: readonly BrokerSlot[], random: SeededRandom): void {
  const machines = [...new Set(slots.map(({ machine }) => machine))].filter(({ isUp }) => isUp);
  cluster.powerOff(machines, random.pick([0, 0.3, 0.5, 0.7]));
  for (const machine of machines) {
    const downMs = random.chance(0.1) ? random.between(1000, 3000) : random.between(20, 400);
    cluster.scheduler.after(downMs * 1000, null, () => cluster.powerOn(machine));
  }
}

/** Cuts the power of all brokers or of one, mostly during a commit, and sometimes during a replay. */
export class PowerLosses {
  readonly #cluster: SimulatedCluster;
  readonly #plan: WalPlan;
  readonly #random: SeededRandom;
  #isOver = false;
  /** Once between two scheduled power losses. */
  #mayAimAtRewrite = true;

  constructor(cluster: SimulatedCluster, plan: WalPlan, random: SeededRandom) {
    this.#cluster = cluster;
    this.#plan = plan;
    this.#random = random;
  }

  start(): void {
    for (const { device } of this.#cluster.brokers) device.syncDelayUs = this.#plan.syncDelayUs;
    const { brokers, oracle } = this.#cluster;
    const onRewrite = (_partition: unknown, { broker }: ReplicaMirror): void => this.#cutAfterRewrite(brokers[broker]!);
    oracle.addInvariants([{ mirrorChanged: onRewrite, mirrorCleaned: onRewrite }]);
    this.#next();
  }

  stop(): void {
    this.#isOver = true;
  }

  #later(delayMs: number, run: () => void): void {
    this.#cluster.scheduler.after(delayMs * 1000, null, () => {
      if (!this.#isOver) run();
    });
  }

  /** Polls until `isDue`, but not for long. */
  #when(isDue: () => boolean, run: () => void, polls = 0): void {
    if (polls === POLLS_MAX || isDue()) run();
    else this.#later(POLL_MS, () => this.#when(isDue, run, polls + 1));
  }

  #next(): void {
    const [{ brokers }, random] = [this.#cluster, this.#random];
    const { intervalMs, syncDelayUs } = this.#plan;
    this.#later(random.between(intervalMs / 2, intervalMs * 1.5), () => {
      const slot = random.pick(brokers);
      const awaitsCommit = random.chance(0.7);
      const isDue = (): boolean => !awaitsCommit || isCommitting(slot);
      this.#when(isDue, () => this.#later(random.between(0, syncDelayUs + 500) / 1000, () => this.#cut(slot)));
    });
  }

  /** An entry that outlives a truncation or a compaction does harm only until its space is reused. */
  #cutAfterRewrite(slot: BrokerSlot): void {
    const random = this.#random;
    const isServing = this.#cluster.oracle.facts.registered.has(slot.id) && walFilesOf(slot.volume).length > 0;
    if (!this.#mayAimAtRewrite || !isServing || random.chance(0.5)) return;
    this.#mayAimAtRewrite = false;
    this.#later(random.pick([5, 50, 200]), () => cyclePower(this.#cluster, [slot], random));
  }

  #cut(slot: BrokerSlot): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const isTotal = random.chance(0.7);
    cluster.say(`fault power loss of ${isTotal ? "all brokers" : slot.name}`);
    if (isTotal) cluster.oracle.facts.counters.outages++;
    cyclePower(cluster, isTotal ? cluster.brokers : [slot], random);
    if (random.chance(0.3)) {
      const interrupt = (): void => this.#later(random.between(5, 80), () => cyclePower(cluster, [slot], random));
      this.#when(() => slot.isUp, interrupt);
    }
    this.#mayAimAtRewrite = true;
    this.#next();
  }
}
