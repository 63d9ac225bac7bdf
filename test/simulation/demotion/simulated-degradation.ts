import { brokerId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { BrokerRecord } from "../../../controller/machine/state.ts";
import type { Facts } from "../oracle/facts.ts";
import type { SimulatedClient } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { SeededRandom } from "../world/random.ts";
import { PROBATION_MS } from "./degradation-plan.ts";
import { Injector } from "./injector.ts";
import type { DegradationPlan } from "./scenarios.ts";

/** The promise of docs/guarantees.md. */
const RECOVERED_WITHIN_MS = 15_000;
/** With normal service, a producer waits no longer for an ack. Every fault delays commits by more. */
const NORMAL_LATENCY_MS = 500;
const FAULT_MS = 30_000;
const POLL_MS = 100;

/** Returns what is wrong, or null. */
type Check = () => string | null;

interface Setting {
  readonly client: SimulatedClient;
  readonly plan: DegradationPlan;
  /** Runs the simulation. Returns false once the run has failed. */
  runUntil(isDone: () => boolean): boolean;
}

/** Runs one scenario, and checks invariants 42 to 44 while its fault lasts. */
export class SimulatedDegradation {
  readonly #cluster: SimulatedCluster;
  readonly #facts: Facts;
  readonly #setting: Setting;
  readonly #random: SeededRandom;
  /** The brokers that the controller may demote. */
  #culprits: readonly number[] = [];
  #mayReinstate = false;

  constructor(cluster: SimulatedCluster, setting: Setting, random: SeededRandom) {
    this.#cluster = cluster;
    this.#facts = cluster.oracle.facts;
    this.#setting = setting;
    this.#random = random;
    cluster.oracle.addInvariants([{ brokerCommitted: (record, before) => this.#checkVerdict(record, before) }]);
  }

  run(): void {
    const { scenario, hasSecondFailure } = this.#setting.plan;
    if (!this.#warmUp()) return;
    const faults = this.#inject();
    if (scenario.reasons.length === 0) return void this.#runFor(FAULT_MS);
    if (scenario.isMisleading) return this.#expectReversal(faults);
    if (!this.#runFor(RECOVERED_WITHIN_MS)) return;
    this.#always(42, FAULT_MS - RECOVERED_WITHIN_MS - POLL_MS, () => this.#notAvoided() ?? this.#notNormal());
    this.#mayReinstate = hasSecondFailure;
    if (hasSecondFailure) this.#failSecondBroker();
    this.#runFor(faults.endMs - this.#facts.nowMs);
    this.#mayReinstate = true;
    this.#eventually(44, 2 * PROBATION_MS + RECOVERED_WITHIN_MS, () => this.#notReinstated());
  }

  /** Starts the clients once the controller knows all brokers and nodes, and waits until brokers collect evidence. */
  #warmUp(): boolean {
    const { client, runUntil } = this.#setting;
    const { brokers } = this.#cluster;
    runUntil(() => this.#facts.registry.size === brokers.length);
    const racks = brokers.map(({ id, machine }) => ({ broker: brokerId(id), rack: machine.name, node: machine.name }));
    client.admin({ kind: "setRacks", racks });
    this.#runFor(POLL_MS);
    client.start();
    return this.#runFor(this.#random.between(6000, 8000));
  }

  #inject(): Injector {
    const { scenario, affectsNode, hasSecondFailure } = this.#setting.plan;
    const { brokers } = this.#cluster;
    const { leader, replicas } = this.#random.pick(this.#rows);
    const follower = this.#random.pick(replicas.filter((id) => id !== leader));
    const link = this.#random.shuffled([leader, follower]);
    const [victim, peer] = [brokers[link[0]!]!, brokers[link[1]!]!];
    const victims = affectsNode ? brokers.filter(({ machine }) => machine === victim.machine) : [victim];
    // A broker that cannot replicate is of use only after its fault, so that fault ends with the second failure.
    const durationMs = FAULT_MS + (hasSecondFailure && scenario.replicates ? 2 * RECOVERED_WITHIN_MS : 0);
    const faults = new Injector(this.#cluster, { victims, peer, endMs: this.#facts.nowMs + durationMs }, this.#random);
    this.#culprits = scenario.isLink ? link : victims.map(({ id }) => id);
    this.#cluster.say(`fault ${scenario.name}: brokers ${this.#culprits.join()}`);
    this.#facts.counters.faults++;
    scenario.inject(faults);
    return faults;
  }

  #expectReversal({ endMs }: Injector): void {
    this.#culprits = this.#cluster.brokers.map(({ id }) => id);
    this.#mayReinstate = true;
    this.#setting.runUntil(() => this.#demoted.length > 0 || this.#facts.nowMs >= endMs);
    this.#eventually(44, RECOVERED_WITHIN_MS, () => this.#notReinstated());
    this.#runFor(endMs - this.#facts.nowMs);
  }

  #failSecondBroker(): void {
    const shrunk = this.#rows.find(({ isr, replicas }) => isr.length < replicas.length);
    if (shrunk === undefined) return;
    const second = this.#cluster.brokers[this.#random.pick(shrunk.isr)]!;
    this.#cluster.crashBroker(second);
    this.#facts.counters.secondFailures++;
    this.#eventually(44, RECOVERED_WITHIN_MS, () => {
      const row = this.#rows.find(({ isr }) => isr.filter((id) => id !== second.id).length < 2);
      return row === undefined
        ? null
        : `partition ${row.partition} has the ISR [${row.isr.join()}] after a second failure`;
    });
    const { committed } = this.#facts.partition(shrunk.topicId, shrunk.partition);
    const end = committed.length;
    this.#eventually(44, RECOVERED_WITHIN_MS, () => (committed.length > end ? null : "commits do not resume"));
    this.#cluster.startBroker(second);
  }

  #checkVerdict({ id, demotion }: BrokerRecord, before: BrokerRecord | undefined): void {
    if (demotion === undefined) {
      if (before?.demotion !== undefined && !this.#mayReinstate)
        this.#fail(43, `broker ${id} is reinstated during its fault`);
      return;
    }
    const isExpected = this.#setting.plan.scenario.reasons.some((reason) => reason === demotion.reason);
    if (!isExpected || !this.#culprits.includes(id)) this.#fail(43, `broker ${id} is demoted for ${demotion.reason}`);
  }

  #notAvoided(): string | null {
    if (!this.#setting.plan.scenario.isFenced) return this.#demoted.length > 0 ? null : "no broker is demoted";
    for (const id of this.#culprits) {
      const replicas = this.#cluster.brokers[id]!.life?.broker.gateway?.broker.replicas;
      const led = this.#rows.find(({ topicId, partition }) => {
        const replica = replicas?.get(topicId, partition);
        return replica?.role === "leader" && !replica.isSuspended;
      });
      if (led !== undefined) return `the fenced broker ${id} still leads partition ${led.partition}`;
    }
    return null;
  }

  #notNormal(): string | null {
    const slow = this.#setting.client.producers.find(({ commitWaitMs }) => commitWaitMs > NORMAL_LATENCY_MS);
    return slow === undefined ? null : `${slow.name} has waited ${Math.round(slow.commitWaitMs)} ms for a commit`;
  }

  #notReinstated(): string | null {
    return this.#demoted.length === 0 ? null : `brokers ${this.#demoted.join()} stay demoted`;
  }

  get #demoted(): number[] {
    return [...this.#facts.registry.values()].filter(({ demotion }) => demotion !== undefined).map(({ id }) => id);
  }

  /** The partitions with three replicas. */
  get #rows(): PartitionRow[] {
    return [...this.#facts.partitions.values()].flatMap(({ row }) =>
      row === null || this.#facts.isVolatile(row.topicId) ? [] : row,
    );
  }

  #always(invariant: number, durationMs: number, check: Check): void {
    const endMs = this.#facts.nowMs + durationMs;
    do this.#fail(invariant, check());
    while (this.#runFor(POLL_MS) && this.#facts.nowMs < endMs);
  }

  #eventually(invariant: number, withinMs: number, check: Check): void {
    const endMs = this.#facts.nowMs + withinMs;
    while (check() !== null && this.#facts.nowMs < endMs) if (!this.#runFor(POLL_MS)) return;
    this.#fail(invariant, check());
  }

  #runFor(durationMs: number): boolean {
    const endMs = this.#facts.nowMs + durationMs;
    return this.#setting.runUntil(() => this.#facts.nowMs >= endMs);
  }

  #fail(invariant: number, problem: string | null): void {
    if (problem !== null) this.#facts.fail(invariant, `${this.#setting.plan.scenario.name}: ${problem}`);
  }
}
