import { brokerId } from "#base/ids.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { forceElections } from "../forced-elections.ts";
import { MoveGuards } from "../oracle/invariant-29-move-guards.ts";
import { notReplicated, notReturned } from "../oracle/invariant-30-replication-returns.ts";
import type { SimulatedClient } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { COOLDOWN_MS, type HealingPlan } from "./healing-plan.ts";

const GIBIBYTE = 2 ** 30;
/** Too little for a copy, but more than `log.min.free.bytes`, so that producers are not throttled. */
const FULL_DISK = { sizeBytes: 1000 * GIBIBYTE, freeBytes: 2 * GIBIBYTE };
const SETTLE_WITHIN_MS = 60_000;
const CHECK_EVERY_MS = 250;
const FORCE_EVERY_MS = 500;

/** Runs the simulation until `isDone`, or until an invariant is broken. */
type RunUntil = (isDone: () => boolean) => void;

/** Loses brokers for good, returns them late, and makes them flap. */
export class SimulatedHealing {
  readonly #cluster: SimulatedCluster;
  readonly #client: SimulatedClient;
  readonly #plan: HealingPlan;
  readonly #random: SeededRandom;
  readonly #guards: MoveGuards;
  /** Lost brokers that start again and again, and crash as soon as they have registered. */
  readonly #flapping = new Set<BrokerSlot>();

  constructor(
    cluster: SimulatedCluster,
    setting: { client: SimulatedClient; plan: HealingPlan },
    random: SeededRandom,
  ) {
    this.#cluster = cluster;
    this.#client = setting.client;
    this.#plan = setting.plan;
    this.#random = random;
    this.#guards = new MoveGuards(cluster, (text) => cluster.oracle.facts.fail(29, text));
    cluster.moves = setting.plan.moves;
    cluster.onCommitted = (changes) => this.#onCommitted(changes);
    if (setting.plan.obstacle === "fullDisk") random.pick(cluster.brokers).device.space = FULL_DISK;
  }

  start(): void {
    const { brokers } = this.#cluster;
    const racks = brokers.map(({ id, machine }) => ({ broker: brokerId(id), rack: machine.name, node: machine.name }));
    this.#client.admin({ kind: "setRacks", racks });
    if (this.#plan.losesLastCopy) return this.#later(this.#random.between(200, 900), () => this.#loseLastCopy());
    const latestMs = this.#plan.obstacle === null ? 9000 : 1500;
    for (const slot of this.#victims()) this.#later(this.#random.between(500, latestMs), () => this.#lose(slot));
  }

  /** Called after all other faults have ended, while the clients still write. */
  settle(runUntil: RunUntil): void {
    const cluster = this.#cluster;
    const { facts } = cluster.oracle;
    this.#expect(runUntil, 30, () => notReplicated(cluster, this.#guards));
    const lost = cluster.brokers.filter(({ isLost }) => isLost);
    for (const slot of lost) {
      const isNeeded = [...this.#guards.rows()].some(({ replicas }) => replicas.includes(brokerId(slot.id)));
      // New topics need enough live brokers.
      const maySpare = !isNeeded && lost.length === 1 && !this.#flapping.has(slot) && !this.#plan.losesLastCopy;
      if (maySpare && this.#random.chance(0.6)) {
        facts.goneBrokers.add(slot.id);
        facts.counters.goneBrokers++;
      } else this.#bringBack(slot);
    }
    if (this.#plan.obstacle === null) this.#expect(runUntil, 30, () => notReturned(cluster, this.#guards));
    const fromMs = facts.nowMs;
    const quietMs = this.#plan.moves.balancing.isEnabled ? 2.5 * COOLDOWN_MS : this.#plan.afterMs + 1000;
    const isQuiet = (): boolean => facts.nowMs >= Math.max(fromMs, this.#guards.lastMoveAtMs) + quietMs;
    this.#expect(runUntil, 31, () => (isQuiet() ? null : "automatic moves continue under steady load"));
  }

  #expect(runUntil: RunUntil, invariant: number, problemOf: () => string | null): void {
    const { facts } = this.#cluster.oracle;
    const deadlineMs = facts.nowMs + SETTLE_WITHIN_MS;
    let nextCheckMs = 0;
    runUntil(() => {
      if (facts.nowMs < nextCheckMs) return false;
      nextCheckMs = facts.nowMs + CHECK_EVERY_MS;
      const problem = problemOf();
      if (problem !== null && facts.nowMs > deadlineMs) facts.fail(invariant, problem);
      return problem === null;
    });
  }

  #victims(): BrokerSlot[] {
    const brokers = this.#random.shuffled(this.#cluster.brokers);
    if (this.#plan.obstacle === "halfDown") return brokers.slice(0, brokers.length / 2);
    if (this.#plan.obstacle !== "noLeader") return brokers.slice(0, this.#random.pick([1, 1, 2]));
    const [smallest] = [...this.#guards.rows()].sort((a, b) => a.replicas.length - b.replicas.length);
    return brokers.filter(({ id }) => smallest?.replicas.includes(brokerId(id)));
  }

  /** An administrator adds a replica. The reassignment cannot complete while the lost broker is in its target. */
  #addReplicaBeside(lost: BrokerSlot): void {
    const row = [...this.#guards.rows()].find(({ replicas }) => replicas.includes(brokerId(lost.id)));
    const spare = this.#cluster.brokers.find(({ id }) => row?.replicas.includes(brokerId(id)) === false);
    if (row !== undefined && spare !== undefined)
      this.#client.reassign(row.topicId, row.partition, [...row.replicas, spare.id]);
  }

  #lose(slot: BrokerSlot): void {
    const fate = this.#random.pick(["is lost", "is lost", "returns late", "flaps"]);
    this.#cluster.say(`fault healing: ${slot.name} ${fate}`);
    slot.isLost = true;
    this.#cluster.crashBroker(slot);
    if (this.#plan.obstacle === "manualMove") this.#later(200, () => this.#addReplicaBeside(slot));
    if (fate === "flaps") {
      this.#flapping.add(slot);
      this.#restartAgain(slot);
    } else if (fate === "returns late") {
      // Around the time at which its replicas are being copied.
      this.#later(this.#plan.afterMs + this.#random.between(0, 1200), () => this.#bringBack(slot));
    }
  }

  #loseLastCopy(): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const holders = [...this.#guards.rows()].flatMap(({ isr }) => isr.map((id) => cluster.brokers[id]!));
    const slot = random.pick(holders.length > 0 ? holders : cluster.brokers);
    cluster.say(`fault healing: ${slot.name} is lost, and the other brokers lose power`);
    slot.isLost = true;
    cluster.crashBroker(slot);
    const machines = cluster.brokers.filter((other) => other !== slot).map(({ machine }) => machine);
    cluster.powerOff(machines);
    for (const machine of machines) this.#later(random.between(50, 400), () => cluster.powerOn(machine));
    const force = (): void => {
      if (!slot.isLost) return;
      forceElections(cluster, random);
      this.#later(FORCE_EVERY_MS, force);
    };
    this.#later(FORCE_EVERY_MS, force);
  }

  #restartAgain(slot: BrokerSlot): void {
    this.#later(this.#plan.afterMs / 2, () => {
      if (!this.#flapping.has(slot)) return;
      slot.isLost = false;
      this.#cluster.startBroker(slot);
      slot.isLost = true;
      this.#restartAgain(slot);
    });
  }

  #bringBack(slot: BrokerSlot): void {
    if (this.#cluster.oracle.facts.goneBrokers.has(slot.id)) return;
    this.#flapping.delete(slot);
    slot.isLost = false;
    this.#cluster.startBroker(slot);
  }

  #onCommitted(changes: readonly Change[]): void {
    this.#guards.onCommitted(changes);
    for (const slot of this.#flapping) {
      if (!changes.some((one) => one.kind === "broker" && one.broker.id === slot.id && !one.broker.isFenced)) continue;
      this.#later(2, () => {
        if (this.#flapping.has(slot)) this.#cluster.crashBroker(slot);
      });
    }
  }

  #later(delayMs: number, run: () => void): void {
    this.#cluster.scheduler.after(delayMs * 1000, null, run);
  }
}
