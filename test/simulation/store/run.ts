import { sleep } from "#base/clock.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { Committer } from "../../../controller/commits/committer.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { type State, stateOf } from "../../../controller/machine/state.ts";
import { type MetadataStore, usedEpochOf } from "../../../controller/store/metadata-store.ts";
import { decodeRoot } from "../../../operator/adapters/kubernetes/shard-codec.ts";
import type { ShardLimits } from "../../../operator/adapters/kubernetes/shard-limits.ts";
import type { ShardObject } from "../../../operator/adapters/kubernetes/shard-objects.ts";
import { ShardStore, type ShardStoreOptions } from "../../../operator/adapters/kubernetes/shard-store.ts";
import { after, commitOf, takeoverOf } from "../../../operator/adapters/kubernetes/testing/commits.ts";
import { FakeShardObjects } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { Machine, SimulatedProcess } from "../world/process.ts";
import { SeededRandom } from "../../harness/random.ts";
import { Scheduler } from "../world/scheduler.ts";
import { NO_FAULTS, SimulatedApi } from "./api.ts";
import { StoreOracle } from "./oracle.ts";
import { anyChanges } from "./workload.ts";

const FAULTY_US = 15_000_000;
/** Late writes arrive, and paused processes wake up, within this time. */
const AFTERMATH_US = 3_500_000;
/** The last controller, which meets no fault, must commit within this time. */
const CALM_US = 12_000_000;

const limitsOf = (random: SeededRandom): ShardLimits => ({
  shardRowsMax: random.between(3, 12),
  shardBytesMax: 1500,
  smallBytesMax: random.pick([0, 0, 1500, 3000, 1e6]),
  tailBytesMin: random.pick([50, 300, 800]),
  pageBytesMax: random.pick([200, 1000]),
  pagesMax: random.between(4, 12),
  journalBytesMin: 2000,
  journalBytesMax: 6000,
});

export const noStoreCounts = () => ({
  writes: 0,
  lateWrites: 0,
  deposedWrites: 0,
  commits: 0,
  refusals: 0,
  takeovers: 0,
  journalsBegun: 0,
  checkpoints: 0,
  journalsEmptied: 0,
});

export interface StoreRunOptions {
  /** The store of a release: its controllers take turns with this version's. */
  readonly peer?: typeof ShardStore;
  readonly trace: ((line: string) => void) | null;
}

/** Controllers take one store from each other, at any moment and without a Lease, and commit what they can. */
export class StoreRun {
  readonly oracle = new StoreOracle();
  readonly counts = noStoreCounts();
  readonly scheduler: Scheduler;
  readonly #random: SeededRandom;
  readonly #api: SimulatedApi;
  readonly #options: StoreRunOptions;
  readonly #storeOptions: ShardStoreOptions;
  #processes = 0;
  #isCalm = false;
  /** By the root: who may write, and the checksum of the journal's index. */
  #root: { readonly writer: string; readonly index: number | null } = { writer: "", index: null };

  constructor(seed: number, options: StoreRunOptions) {
    const random = new SeededRandom(seed, "store");
    this.#random = random;
    this.#options = options;
    this.scheduler = new Scheduler(random.split("scheduler"));
    this.#api = new SimulatedApi(this.scheduler, random.split("api"));
    this.#api.onWritten = (object, { isLate }) => this.#onWritten(object, isLate);
    this.#storeOptions = { cluster: "c", labels: {}, limits: limitsOf(random) };
  }

  /** Has to be called by the event loop itself, and not from a promise: the scheduler drains those. */
  execute(): void {
    const random = this.#random;
    const [silence, refusal] = [random.pick([0.02, 0.1, 0.3]), random.pick([0, 0.05, 0.3])];
    const [label, death, pause] = [random.pick([0, 0.05]), random.pick([0, 0.02]), random.pick([0, 0.03])];
    this.#api.faults = { silence, refusal, label, death, pause };
    const reignUs = random.pick([500_000, 2_000_000, 8_000_000]);
    while (this.scheduler.nowUs < FAULTY_US && this.oracle.violation === null) {
      this.#start();
      this.#pass(random.between(1, random.chance(0.3) ? 20_000 : reignUs));
    }
    this.#api.faults = NO_FAULTS;
    this.#isCalm = true;
    this.#pass(AFTERMATH_US);
    const { commits } = this.counts;
    const writer = this.#start();
    this.#pass(CALM_US);
    if (this.#root.writer !== writer || this.counts.commits === commits) this.oracle.fail("S4", "nothing is committed");
  }

  #pass(forUs: number): void {
    const end = this.scheduler.after(forUs, null, () => {});
    while (this.scheduler.nowUs < end.timeUs && this.oracle.violation === null) this.scheduler.step();
  }

  /** @returns the controller's name. */
  #start(): string {
    const name = `new-${++this.#processes}`;
    const machine = new Machine({ name, bootId: "", skewMs: 0 });
    const process = new SimulatedProcess(this.scheduler, { name, host: 0, machine });
    const objects = this.#api.portOf(process);
    const { peer } = this.#options;
    const Store = peer !== undefined && this.#random.chance(0.5) ? peer : ShardStore;
    const store = new Store({ objects, clock: process.clock, logger: silent }, this.#storeOptions);
    process.onThrow = (error) => this.oracle.fail("S1", `${name} has thrown: ${String(error)}`);
    process.clock.soon(() => void this.#control(process, this.#watched(store)).catch(process.onThrow));
    return name;
  }

  #watched(store: MetadataStore): MetadataStore {
    return {
      load: () => store.load(),
      newest: () => store.newest(),
      handOn: async () => store.handOn?.(),
      close: () => store.close(),
      commit: async (write) => {
        this.oracle.onSent(write);
        const outcome = await store.commit(write);
        this.#trace(`${write.writer} commits ${Object.values(write.version).join(".")}: ${JSON.stringify(outcome)}`);
        this.oracle.onOutcome(write, outcome);
        return outcome;
      },
    };
  }

  async #control({ name, clock }: SimulatedProcess, store: MetadataStore): Promise<void> {
    const random = this.#random.split(name);
    const committer = new Committer({ clock, logger: silent, store }, { writer: name });
    if (random.chance(0.3) && !this.#isCalm) {
      clock.after(random.between(1, 2000), () => {
        committer.stop();
        void (random.chance(0.7) ? store.handOn?.() : store.close());
      });
    }
    let state = await this.#takeOver(committer, name);
    // A controller decides again what the store has refused, and may get the same changes.
    let refused: (readonly Change[])[] = [];
    while (state !== null) {
      const isAgain = refused.length > 0 && random.chance(0.5);
      const write = commitOf(state, name, isAgain ? random.pick(refused) : anyChanges(random, state));
      const settled = await committer.commit(write);
      if (settled !== "committed" && typeof settled !== "object") break;
      this.counts[settled === "committed" ? "commits" : "refusals"]++;
      refused = settled === "committed" ? [] : [...refused, write.changes];
      if (settled === "committed") state = after(state, write);
      await sleep(clock, this.#isCalm ? 2000 : random.pick([0, 0, 10, 300]));
    }
    await store.close();
  }

  async #takeOver(committer: Committer, name: string): Promise<State | null> {
    for (let loaded = await committer.load(); loaded !== null; loaded = await committer.load()) {
      const state = stateOf(loaded.state, loaded.version, {});
      const write = takeoverOf(state, name, usedEpochOf(loaded));
      const settled = await committer.commit(write);
      if (settled === "overtaken") continue;
      if (settled !== "committed") break;
      this.counts.takeovers++;
      return after(state, write);
    }
    return null;
  }

  #onWritten(object: ShardObject, isLate: boolean): void {
    const { kind, writer, controllerEpoch, sequence } = object.spec;
    this.#trace(`${object.metadata.name} is at ${controllerEpoch}.${sequence} by ${writer}${isLate ? ", late" : ""}`);
    if (kind === "Root") this.#onRoot(object);
    this.counts.writes++;
    if (isLate) this.counts.lateWrites++;
    if (writer !== this.#root.writer) this.counts.deposedWrites++;
    const { peer } = this.#options;
    // These ports answer by promises alone, so the reads end before the next event.
    const ports = { objects: new FakeShardObjects(this.#api.content), clock: new FakeClock(), logger: silent };
    for (const Store of [ShardStore, ...(peer === undefined ? [] : [peer])]) {
      new Store(ports, this.#storeOptions).load().then(
        (loaded) => this.oracle.onRead(loaded),
        (error: unknown) => this.oracle.fail("S1", String(error)),
      );
    }
  }

  #onRoot(object: ShardObject): void {
    const root = decodeRoot(object);
    const [before, index] = [this.#root.index, "journal" in root ? root.journal.index[1] : null];
    this.#root = { writer: root.fence.writer, index };
    if (index === before) return;
    if (before === null) this.counts.journalsBegun++;
    else this.counts[index === null ? "journalsEmptied" : "checkpoints"]++;
  }

  #trace(line: string): void {
    this.#options.trace?.(`${(this.scheduler.nowUs / 1000).toFixed(1)} ms: ${line}`);
  }
}
