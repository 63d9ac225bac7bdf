import { Machine, SimulatedProcess } from "../world/process.ts";
import { SeededRandom } from "../../harness/random.ts";
import { Scheduler } from "../world/scheduler.ts";
import { type MigrationPlan, planOf } from "./plan.ts";
import { Side } from "./side.ts";

export const noCounts = () => ({
  sourceFaults: 0,
  targetFaults: 0,
  mirrorCrashes: 0,
  mirrorPauses: 0,
  duplicateMirrors: 0,
  emptyListings: 0,
  damagedBatches: 0,
  copiedRecords: 0,
  copiedCommits: 0,
  copiedAborts: 0,
  skippedRecords: 0,
  failedTopics: 0,
  groupResets: 0,
  movedGroups: 0,
  convergedGroups: 0,
  cleanPromotions: 0,
  forcedPromotions: 0,
});

/** test/simulation/README.md lists them. */
export type Invariant = "M1" | "M2" | "M3" | "M4" | "M5" | "M6";

/** The hosts of the clients that use `client/`. */
const HOSTS = ["user", "mirror-0", "mirror-1", "duplicate"];

/** Two clusters in one virtual time. Each has its own network, so that their brokers can have the same names. */
export class World {
  readonly random: SeededRandom;
  readonly plan: MigrationPlan;
  readonly scheduler: Scheduler;
  readonly source: Side;
  readonly target: Side;
  readonly counts = noCounts();
  readonly say: (text: string) => void;
  /** The first failure. It completes "seed N …". */
  problem: string | null = null;
  hasFaults = true;
  readonly #machine = new Machine({ name: "clients", bootId: "", skewMs: 0 });

  constructor(seed: number, trace: ((line: string) => void) | null) {
    this.random = new SeededRandom(seed, "migration");
    this.plan = planOf(this.random.split("plan"));
    this.scheduler = new Scheduler(this.random.split("scheduler"));
    this.say = (text) => trace?.(`${this.nowMs.toFixed(3).padStart(10)} ${text}`);
    const shared = { scheduler: this.scheduler, plan: this.plan, hosts: HOSTS, trace: trace && this.say };
    this.source = new Side("source", shared, this.random.split("source"));
    this.target = new Side("target", shared, this.random.split("target"));
  }

  get nowMs(): number {
    return this.scheduler.nowUs / 1000;
  }

  fail(invariant: Invariant, text: string): void {
    this.problem ??= `breaks invariant ${invariant} at ${Math.round(this.nowMs)} ms: ${text}`;
  }

  onBug(process: string, error: unknown): void {
    const cause = Error.isError(error) ? error.stack : String(error);
    this.problem ??= `fails at ${Math.round(this.nowMs)} ms, because ${process} threw: ${cause}`;
  }

  after(delayMs: number, run: () => void): void {
    this.scheduler.after(delayMs * 1000, null, run);
  }

  /** Calls `fault` at random intervals of up to `intervalMsMax`, until the faults end. */
  repeatFault(random: SeededRandom, intervalMsMax: number, fault: () => void): void {
    this.after(random.between(500, intervalMsMax), () => {
      if (!this.hasFaults) return;
      fault();
      this.repeatFault(random, intervalMsMax, fault);
    });
  }

  /** Starts a process that can reach both clusters. */
  spawn(host: string, main: (process: SimulatedProcess) => Promise<void>): SimulatedProcess {
    const place = { name: host, host: HOSTS.indexOf(host), machine: this.#machine };
    const process = new SimulatedProcess(this.scheduler, place);
    process.onThrow = (error) => this.onBug(host, error);
    process.onEnd = () => {
      for (const { cluster } of [this.source, this.target]) cluster.network.processEnded(process);
    };
    process.clock.soon(() => void main(process).catch(process.onThrow));
    return process;
  }
}
