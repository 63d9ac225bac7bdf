import { originalOf } from "../../../../../controller/machine/reassignment.ts";
import type { Failed } from "../../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../../resources/cluster.ts";
import { RETIRE_ANNOTATION } from "../../../../specs/naming.ts";
import { clusterObject, World } from "../../../testing/world.ts";
import { SimulatedBrokers } from "./simulated-brokers.ts";
import { SimulatedNodes } from "./simulated-nodes.ts";

export const OLD_STORAGE = { storageClass: "old", size: "2Gi" };
export const NEW_STORAGE = { storageClass: "new", size: "1Gi", replaceOutdatedVolumes: true };
export const LOCAL_STORAGE = { storageClass: "local", size: "2Gi" };

const STEP_MS = 500;
const STEPS_MAX = 200;

export const forbidden = (message: string): Failed => ({ kind: "refused", status: 403, message });

export interface Setup {
  readonly spec?: Partial<ClusterSpec>;
  readonly nodes?: readonly string[];
  /** Topic `t0`, `t1`, … has one partition each. */
  readonly assignments?: number[][];
  readonly healsAfterMs?: number;
}

/** The real reconcilers and controller on simulated nodes. Every commit is checked for lost redundancy. */
export class VolumeWorld extends World {
  readonly nodes = new SimulatedNodes(this);
  readonly brokers: SimulatedBrokers;
  /** The brokers whose volumes have disappeared, in order. */
  readonly deleted: number[] = [];
  /** Brokers that the test itself stops, and that may therefore leave an ISR. */
  readonly stopped = new Set<number>();
  /** Brokers whose data the test itself destroys. */
  readonly destroyed = new Set<number>();
  /** Each new reason and message of Progressing. */
  readonly history: string[] = [];
  readonly #violations = new Set<string>();
  /** Called when data or redundancy is lost. By default, `pass` then throws. */
  onViolation: (problem: string) => void = (problem) => this.#violations.add(problem);
  /** The assignments that `finish` expects. */
  expected: readonly (readonly number[])[] = [];

  private constructor(brokers: SimulatedBrokers) {
    super([], undefined, { clock: brokers.cluster.clock, controls: brokers });
    this.brokers = brokers;
    brokers.onCommit = () => this.#checkRedundancy();
    this.nodes.onVolumeLost = (broker) => {
      this.deleted.push(broker);
      const held = brokers.rows.flatMap(({ replicas, removed }): number[] => [...replicas, ...removed]);
      const { replicas } = this.kubernetes.see("Cluster", "shop")!["spec"] as ClusterSpec;
      const hasData = broker < replicas ? held.includes(broker) : brokers.hasNeededData(broker);
      if (!this.destroyed.delete(broker) && hasData) this.onViolation(`broker ${broker} lost data`);
    };
  }

  /** Without nodes and without a Cluster. `config` is the controller's. */
  static empty(healsAfterMs = 1000, config: Readonly<Record<string, string>> = {}): VolumeWorld {
    return new VolumeWorld(new SimulatedBrokers(healsAfterMs, config));
  }

  static async started(setup: Setup = {}): Promise<VolumeWorld> {
    const world = VolumeWorld.empty(setup.healsAfterMs);
    await world.create(setup);
    return world;
  }

  async create({ spec, nodes = ["a1", "b1", "c1"], assignments = [[0, 1, 2], [2, 0], [1]] }: Setup): Promise<void> {
    const { cluster } = this.brokers;
    await cluster.start(0);
    this.nodes.add(nodes);
    this.kubernetes.put(clusterObject({ storage: OLD_STORAGE, ...spec }));
    await this.until(() => this.#isReconciled());
    for (const [index, replicas] of assignments.entries()) await cluster.createTopic(`t${index}`, [replicas]);
    this.expected = assignments;
  }

  get assignments(): (readonly number[])[] {
    return this.brokers.rows.map(({ replicas }) => replicas);
  }

  /** The class and size of each broker's PVC. */
  get volumes(): string[] {
    const claims = this.nodes.pods.map(({ broker }) => this.nodes.claim(broker));
    return claims.map((claim) => `${claim?.storageClass} ${claim?.requested}`);
  }

  /** The node of each pod. */
  get placement(): string {
    return this.nodes.pods.map(({ node }) => node).join(" ");
  }

  get draining(): number[] {
    return this.brokers.inspector.overview().brokers.flatMap(({ id, isDraining }) => (isDraining ? id : []));
  }

  /** A condition as "status reason: message". */
  state(type = "Progressing"): string {
    const { status, reason, message } = this.condition(type) ?? {};
    return `${status} ${reason}: ${message}`;
  }

  retire(...nodes: string[]): void {
    this.nodes.cordon(nodes);
    this.edit({}, { [RETIRE_ANNOTATION]: nodes.join() });
  }

  loseNodeOf(broker: number): void {
    this.stopped.add(broker);
    this.destroyed.add(broker);
    this.nodes.lose(this.nodes.pods[broker]!.node);
  }

  override async takeOver(): Promise<void> {
    await this.brokers.failOver(async () => {
      await super.takeOver();
      await this.clock.advance(STEP_MS);
    });
  }

  override async pass(ms = STEP_MS): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += STEP_MS) {
      this.runKubernetes();
      this.brokers.run(this.nodes.run());
      await this.clock.advance(STEP_MS);
      if (this.history.at(-1) !== this.state()) this.history.push(this.state());
      for (const end of this.brokers.cluster.ends) if (end.kind === "failed") throw end.error;
      if (this.#violations.size > 0) throw this.#error([...this.#violations].join("; "));
    }
  }

  /** Runs until the function returns true, or Progressing contains the text. */
  async until(goal: string | (() => boolean), afterStep?: () => Promise<void>): Promise<void> {
    for (let step = 0; step < STEPS_MAX; step++) {
      await this.pass();
      if (typeof goal === "string" ? this.state().includes(goal) : goal()) return;
      await afterStep?.();
    }
    throw this.#error(`not reached: ${goal}`);
  }

  /** Runs until the Cluster is reconciled, and expects the original assignments and nothing temporary. */
  async finish(afterStep?: () => Promise<void>): Promise<void> {
    await this.pass(1500);
    await this.until(() => this.#isReconciled(), afterStep);
    const { replicas } = this.kubernetes.see("Cluster", "shop")!["spec"] as ClusterSpec;
    const { brokers } = this.brokers.inspector.overview();
    if (JSON.stringify(this.assignments) !== JSON.stringify(this.expected)) throw this.#error("assignments differ");
    if (this.brokers.rows.some(({ substitutes = [] }) => substitutes.length > 0))
      throw this.#error("substitutes remain");
    if (this.draining.length > 0) throw this.#error(`broker ${this.draining} is draining`);
    const counts = [brokers.length, this.kubernetes.all("Pod").length, this.nodes.claims.length];
    if (counts.some((count) => count !== replicas)) throw this.#error(`there are ${counts} brokers, pods and PVCs`);
  }

  #isReconciled(): boolean {
    return this.condition("Reconciled")?.status === "True" && this.condition("Progressing")?.status === "False";
  }

  #checkRedundancy(): void {
    const nodes = new Map(this.nodes.pods.map(({ broker, node }) => [broker, node]));
    for (const row of this.brokers.rows) {
      const excused = row.replicas.filter((id) => this.stopped.has(id));
      const inSync = new Set(row.isr.filter((id) => !excused.includes(id)).map((id) => nodes.get(id) ?? ""));
      inSync.delete("");
      if (inSync.size + excused.length >= originalOf(row).length) continue;
      this.onViolation(`the ISR ${row.isr} of replicas ${row.replicas} is on ${inSync.size} nodes`);
    }
  }

  #error(problem: string): Error {
    const placement = `${JSON.stringify(this.assignments)} on ${this.placement}`;
    return new Error([problem, placement, ...this.history.slice(-12), this.state("Reconciled")].join("\n"));
  }
}
