import type { DegradationReason } from "#contract/demotion.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { BrokerRecord } from "../../../controller/machine/state.ts";
import type { Facts } from "../oracle/facts.ts";
import type { SimulatedClient, TopicPlan } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { Injector } from "./injector.ts";

export const POLL_MS = 100;

export interface Scenario {
  readonly name: string;
  /** The reasons that a demotion may give. Empty: no broker may be demoted. */
  readonly reasons: readonly DegradationReason[];
  /** The degraded broker still replicates, so it can rejoin an ISR while the fault lasts. */
  readonly replicates?: true;
  /** The fault keeps the broker fenced, so the controller does not have to demote it. */
  readonly isFenced?: true;
  /** The fault is between two brokers, and the controller may demote either. */
  readonly isLink?: true;
  readonly needs?: "flush" | "noFlush" | "largeRecords" | "onePartition" | "allLeaders" | "twoReplicas";
  /** Default: `FAULT_MS`. */
  readonly faultMs?: number;
  /** Default: `PROBATION_MS`. */
  readonly probationMs?: number;
  readonly expect: Outcome;
  inject(faults: Injector, trial: Trial): void;
}

export interface DegradationPlan {
  readonly scenario: Scenario;
  readonly topic: TopicPlan;
  readonly probationMs: number;
  /** The fault affects all brokers of the victim's node. */
  readonly affectsNode: boolean;
  readonly hasSecondFailure: boolean;
}

/** Runs from the start of the fault. */
export type Outcome = (trial: Trial, faults: Injector) => void;

/** Returns what is wrong, or null. */
type Check = () => string | null;

interface Setting {
  readonly client: SimulatedClient;
  readonly plan: DegradationPlan;
  /** Runs the simulation. Returns false once the run has failed. */
  runUntil(isDone: () => boolean): boolean;
}

/** One run of a scenario. It advances the simulation, and checks every demotion and reinstatement (invariant 43). */
export class Trial {
  readonly cluster: SimulatedCluster;
  readonly facts: Facts;
  readonly client: SimulatedClient;
  readonly plan: DegradationPlan;
  readonly random: SeededRandom;
  readonly runUntil: Setting["runUntil"];
  /** The brokers that the controller may demote. */
  culprits: readonly number[] = [];
  mayReinstate = false;

  constructor(cluster: SimulatedCluster, { client, plan, runUntil }: Setting, random: SeededRandom) {
    this.cluster = cluster;
    this.facts = cluster.oracle.facts;
    this.client = client;
    this.plan = plan;
    this.random = random;
    this.runUntil = runUntil;
    cluster.oracle.addInvariants([{ brokerCommitted: (record, before) => this.#checkVerdict(record, before) }]);
  }

  get demoted(): number[] {
    return [...this.facts.registry.values()].filter(({ demotion }) => demotion !== undefined).map(({ id }) => id);
  }

  /** The partitions of the topic that stays. */
  get rows(): PartitionRow[] {
    return [...this.facts.partitions.values()].flatMap(({ row }) =>
      row === null || this.facts.isVolatile(row.topicId) ? [] : row,
    );
  }

  always(invariant: number, durationMs: number, check: Check): void {
    const endMs = this.facts.nowMs + durationMs;
    do this.fail(invariant, check());
    while (this.runFor(POLL_MS) && this.facts.nowMs < endMs);
  }

  eventually(invariant: number, withinMs: number, check: Check): void {
    const endMs = this.facts.nowMs + withinMs;
    while (check() !== null && this.facts.nowMs < endMs) if (!this.runFor(POLL_MS)) return;
    this.fail(invariant, check());
  }

  runFor(durationMs: number): boolean {
    return this.runTo(this.facts.nowMs + durationMs);
  }

  runTo(endMs: number): boolean {
    return this.runUntil(() => this.facts.nowMs >= endMs);
  }

  /** Has no effect after another failure, such as an exception, which must stay the run's result. */
  fail(invariant: number, problem: string | null): void {
    if (problem !== null && this.runFor(0)) this.facts.fail(invariant, `${this.plan.scenario.name}: ${problem}`);
  }

  #checkVerdict({ id, demotion }: BrokerRecord, before: BrokerRecord | undefined): void {
    if (demotion === undefined) {
      if (before?.demotion !== undefined && !this.mayReinstate)
        this.fail(43, `broker ${id} is reinstated during its fault`);
      return;
    }
    const isExpected = this.plan.scenario.reasons.some((reason) => reason === demotion.reason);
    if (!isExpected || !this.culprits.includes(id)) this.fail(43, `broker ${id} is demoted for ${demotion.reason}`);
  }
}
