import { assert } from "#base/assert.ts";
import { sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { seededRandom } from "#base/testing/seeded-random.ts";
import type { WalLimits } from "../../storage/wal/wal-limits.ts";
import { delayedDisk } from "../../storage/testing/delayed-disk.ts";
import type { Below } from "../../storage/testing/mortal-log.ts";
import { type MortalProcess, PartitionLife } from "./partition-life.ts";
import { nameOf, SMALL_WAL, WalDirectory } from "./wal-directory.ts";

const PARTITIONS = 4;
const PROCESSES = 4;
/** A ring is created again soon after a failure. */
const LIMITS = { ...SMALL_WAL, lapMsMax: 100 };
/** Two or three large records fill a commit. */
const BURST_LIMITS = { ...LIMITS, commitBytesMax: 4096, heldBytesMax: 16 * 1024, crowdedSyncsMin: 1 };
const VALUE_BYTES_MAX = { calm: 200, burst: 1900 };
const WAL_STEP = /^(write|sync) (write-ahead-log\.\w+)/;
const HANG_MS = 20_000;

class BrokerProcess implements MortalProcess {
  readonly directory: WalDirectory;
  readonly below: Below;
  isDead = false;
  stepsLeft = Number.POSITIVE_INFINITY;
  readonly failing = new Set<string>();

  constructor(directory: WalDirectory, below: Below) {
    this.directory = directory;
    this.below = below;
  }

  onStep(step: string): void {
    this.isDead ||= --this.stepsLeft <= 0;
    if (this.isDead) throw new TidemarkError("DISK_FAILED", "killed at this step");
    const [, folder, wal] = /^sync (?:(.*)\/\d+\.log|(write-ahead-log)\..*)$/.exec(step) ?? [];
    if (this.failing.delete(folder ?? wal ?? "")) this.directory.disk.failNextSync = true;
  }

  /** Lets time pass until `work` is done or the process is dead. */
  async run(work: () => Promise<unknown>): Promise<void> {
    const state: { isDone: boolean; errors: unknown[] } = { isDone: false, errors: [] };
    work().then(
      () => (state.isDone = true),
      (error: unknown) => this.isDead || state.errors.push(error),
    );
    for (let waitedMs = 0; !state.isDone && !this.isDead; waitedMs++) {
      if (state.errors.length > 0) throw state.errors[0];
      assert(waitedMs < HANG_MS, "no operation hangs");
      await this.directory.clock.advance(1);
    }
    await settle();
  }
}

/**
 * The life of a data directory whose logs share a small write-ahead log. Producers append while every operation that
 * changes a file runs, disk operations overtake each other, and a process may die between any two of them.
 */
class WalLife {
  readonly #directory = new WalDirectory();
  readonly #random: Random;
  readonly #below: Below;
  readonly #partitions: PartitionLife[];
  /** Between two operations on a partition. With long pauses the ring wraps, and its members outlive their entries. */
  readonly #pauseMsMax: number;
  /** Commits and some fsyncs of segments are slow, so that the queue of commits and the ring are often full. */
  readonly #hasBursts: boolean;
  readonly #limits: WalLimits;
  #process!: BrokerProcess;
  /** The files with writes that no fsync has covered. An evacuation may be synced during a commit of the ring. */
  readonly #unsyncedWalFiles = new Set<string>();
  /** A commit may be torn on the disk, and no start has reported it yet. */
  #mayBeTorn = false;

  constructor(random: Random) {
    const below: Below = (bound) => Math.floor(random.next() * bound);
    this.#random = random;
    this.#below = below;
    this.#pauseMsMax = [20, 60, 150][below(3)]!;
    this.#hasBursts = below(2) === 0;
    const queue = {
      queuedCommitsMax: [2, 6, 30][below(3)]!,
      stallMsMax: [5, 100][below(2)]!,
      commitWaitMsMax: [10, 3000][below(2)]!,
    };
    this.#limits = this.#hasBursts ? { ...BURST_LIMITS, ...queue } : LIMITS;
    const segmentBytes = [1500, 5000, 50_000][below(3)]! * (this.#hasBursts ? 8 : 1);
    this.#partitions = Array.from({ length: PARTITIONS }, (_, at) => new PartitionLife(at, segmentBytes));
    const directory = this.#directory;
    const slowOneIn = [8, 25, 80][below(3)]!;
    directory.wrapDisk = (disk) => {
      const { clock } = directory;
      const delayMs = (): number => (below(20) === 0 ? below(60) : below(3));
      return delayedDisk(disk, (operation, path) => {
        const oneIn = path.startsWith("write-ahead-log.") ? 2 : 12;
        if (this.#hasBursts && operation === "sync" && below(oneIn) === 0) return sleep(clock, below(30));
        return below(slowOneIn) === 0 ? sleep(clock, delayMs()) : null;
      });
    };
    directory.disk.onStep = (step) => {
      const [, written] = /^write orders-(\d+)\/\d+\.log /.exec(step) ?? [];
      const isTorn = written !== undefined && this.#process.stepsLeft === 1;
      if (isTorn) this.#partitions[Number(written)]!.cause = "its last write is torn";
      this.#process.onStep(step);
      const [, operation, walFile] = WAL_STEP.exec(step) ?? [];
      if (walFile === undefined) return;
      if (operation === "write") this.#unsyncedWalFiles.add(walFile);
      else this.#unsyncedWalFiles.delete(walFile);
      if (directory.disk.failNextSync) this.#mayBeTorn = true;
    };
  }

  async live(): Promise<void> {
    for (let count = 0; count < PROCESSES; count++) {
      await this.#start();
      const process = this.#process;
      process.stepsLeft = 1 + this.#below(this.#below(4) === 0 ? 8000 : 2500);
      await process.run(() => this.#work(process));
      this.#crash();
    }
    await this.#start();
  }

  #crash(): void {
    const [losesPageCache, keepsSomeSectors] = [this.#below(3) > 0, this.#below(2) === 0];
    this.#process.isDead = true;
    this.#mayBeTorn ||= losesPageCache && keepsSomeSectors && this.#unsyncedWalFiles.size > 0;
    if (losesPageCache) for (const partition of this.#partitions) partition.onPowerLoss();
    this.#directory.crash({ losesPageCache, ...(keepsSomeSectors ? { random: this.#random } : {}) });
  }

  /** Every other start dies, often in the replay. */
  async #start(): Promise<void> {
    const directory = this.#directory;
    directory.isEnabled = true;
    for (;;) {
      const process = new BrokerProcess(directory, this.#below);
      this.#process = process;
      directory.warnings.length = 0;
      if (this.#below(2) === 0) process.stepsLeft = 1 + this.#below(this.#below(2) === 0 ? 25 : 120);
      await process.run(() => directory.start({ partitions: PARTITIONS, limits: this.#limits }));
      if (!process.isDead) break;
      this.#crash();
    }
    this.#process.stepsLeft = Number.POSITIVE_INFINITY;
    await this.#process.run(() => this.#check());
  }

  async #check(): Promise<void> {
    const directory = this.#directory;
    assert((await directory.walFiles()).length === 0, "a start leaves no write-ahead log");
    const isCalledDamaged = directory.warnings.some((message) => message.includes("log is torn or damaged"));
    assert(!isCalledDamaged, "a crash can only tear the last commit of the write-ahead log");
    for (const partition of directory.incomplete) {
      const hasCause = this.#mayBeTorn || this.#partitions[partition]!.cause !== null;
      assert(hasCause, `partition ${partition} is reported as incomplete without a cause`);
    }
    for (const partition of this.#partitions) await partition.begin(this.#process);
    await directory.folder.adopt("c1");
    for (const { log } of this.#partitions) await directory.disk.mount().syncFolder(log!.folder);
    for (const partition of this.#partitions) partition.cause = null;
    this.#unsyncedWalFiles.clear();
    this.#mayBeTorn = false;
  }

  /** Ends with a clean shutdown, if the process lives so long. */
  async #work(process: BrokerProcess): Promise<void> {
    const { clock, store } = this.#directory;
    const endMs = clock.now() + 400;
    const repeat = async (pauseMsMax: number, act: () => unknown): Promise<void> => {
      await sleep(clock, this.#below(pauseMsMax));
      while (clock.now() < endMs && !process.isDead) {
        await act();
        await sleep(clock, this.#below(pauseMsMax));
      }
    };
    const valueBytesMax = VALUE_BYTES_MAX[this.#hasBursts ? "burst" : "calm"];
    const produce = (partition: PartitionLife): Promise<void> =>
      repeat([4, 12, this.#hasBursts ? 4 : 40][this.#below(3)]!, () => partition.append(valueBytesMax));
    await Promise.all([
      ...this.#partitions.map(produce),
      ...this.#partitions.map((partition) => repeat(this.#pauseMsMax, () => partition.doSomething())),
      repeat(150, () => this.#disturb(process)),
    ]);
    process.failing.clear();
    while (!this.#partitions.every(({ isAcknowledged }) => isAcknowledged)) await sleep(clock, 1);
    // In either order, because a broker may also delete its ring while the logs are open.
    if (this.#below(2) === 0) await store.wal.close();
    for (const { log } of this.#partitions) await log!.close();
    await store.wal.close();
    const hasFailedLog = this.#partitions.some(({ log }) => log!.hasFailed);
    assert(hasFailedLog || (await this.#directory.walFiles()).length === 0, "a shutdown leaves no write-ahead log");
    assert(store.wal.heldBytes === 0, "closed logs hold no copies of writes");
  }

  async #disturb(process: BrokerProcess): Promise<void> {
    if (this.#below(6) === 0) return void process.failing.add("write-ahead-log");
    const sources = this.#partitions.flatMap(({ log, partition }) =>
      log === null ? [] : [{ ...nameOf(partition), log, highWatermark: FIRST_OFFSET }],
    );
    await this.#directory.store.checkpoint(sources);
  }
}

/** The life of one seed; throws what broke. */
export const liveWithWal = (seed: number): Promise<void> => new WalLife(seededRandom(seed)).live();
