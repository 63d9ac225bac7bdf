import { assert } from "#base/assert.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { type LeaderEpoch, type Offset, offset } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { endMarker, readEndMarker } from "#protocol/records/end-marker.ts";
import { lastOffsetOf, producerIdOf } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import type { CompactionRequest } from "../compaction/log-compaction.ts";
import type { LogConfig } from "../log-config.ts";
import type { PartitionLog } from "../partition-log.ts";
import { type ProducerDescription, ProducerStates } from "../producers/producer-state.ts";
import { committedOf, shownOf } from "./committed-reader.ts";
import { endOf } from "./log-fixture.ts";
import { type Below, liveAndDie, MortalLog } from "./mortal-log.ts";

/** A null value is a tombstone. */
export type KeyedValue = readonly [key: string, value: string | null];

/** Records by offset. */
type Content = ReadonlyMap<number, KeyedValue>;

/** Of these producers each transaction has an epoch of its own; those of the others share one. */
const hasEpochPerTransaction = (producer: number): boolean => producer % 2 === 0;

const COORDINATOR_EPOCH = 3;

/**
 * The life of a compacted log that producers write to in transactions, on a disk that may die at any step. What it
 * promises: from every offset on, a reader of committed records finds the newest of each key, and nothing that was
 * aborted. What is known of producers is the same whether it comes from a snapshot or from the records alone.
 */
export class TransactionalLife extends MortalLog {
  /** Every batch as it was appended. */
  #written: Uint8Array[] = [];
  #nowMs = 10_000;
  /** Runs that made the log smaller. */
  compactions = 0;

  constructor(config: Partial<LogConfig>) {
    super({ ...config, isCompacted: true, deletesOld: false }, { keepsTail: false });
  }

  /** Appends one batch: in the producer's transaction, or without a producer. */
  write(producer: number | null, records: readonly KeyedValue[]): Promise<void> {
    const drafts = records.map(([key, value]) => ({ key, value, timestamp: this.#nowMs }));
    if (producer === null) return this.#append(() => buildBatch(drafts));
    return this.#append(() => {
      const { epoch, lastSequence } = this.#standing(producer);
      const session = { id: producer, epoch, baseSequence: lastSequence + 1 };
      return buildBatch(drafts, { producer: session, isTransactional: true });
    });
  }

  /** Appends a marker, also where nothing is open: the coordinator may ask twice. */
  end(producer: number, isCommit: boolean): Promise<void> {
    return this.#append(() => {
      const { epoch } = this.#standing(producer);
      const producerEpoch = hasEpochPerTransaction(producer) ? epoch + 1 : epoch;
      const end = { producerId: producer, producerEpoch, coordinatorEpoch: COORDINATOR_EPOCH, isCommit };
      return endMarker(end, this.#nowMs);
    });
  }

  #append(batch: () => Uint8Array): Promise<void> {
    return this.living(async () => {
      const bytes = batch();
      this.fixture.log.appendAsLeader(bytes, { leaderEpoch: this.epoch as LeaderEpoch, nowMs: this.#nowMs });
      this.#written.push(bytes.slice());
      await this.fixture.written();
    });
  }

  #standing(producer: number): Pick<ProducerDescription, "epoch" | "lastSequence"> {
    const known = [...producersOf(this.#written).describe()].find(({ producerId }) => producerId === producer);
    return known ?? { epoch: 0, lastSequence: -1 };
  }

  get lastStableOffset(): Offset {
    return committedIn(this.#written).end;
  }

  wait(ms: number): void {
    this.#nowMs += ms;
  }

  compact(options: Partial<CompactionRequest> = {}): Promise<void> {
    return this.living(async () => {
      const { lastStableOffset } = this;
      const run = await this.fixture.compact({ lastStableOffset, nowMs: this.#nowMs, ...options });
      assert(run.outcome === "done", "nobody overtakes a run here");
      if (run.bytesBefore > run.bytesAfter) this.compactions++;
    });
  }

  /** Rewrites so many groups of segments; then the disk is full. */
  compactInPart(groups: number): Promise<void> {
    return this.living(async () => {
      const cleaner = this.fixture.cleaner();
      const rewrite = cleaner.rewrite.bind(cleaner);
      let left = groups;
      cleaner.rewrite = async (job) => {
        if (left-- === 0) throw new TidemarkError("DISK_FULL", "no space left");
        return await rewrite(job);
      };
      const { lastStableOffset } = this;
      await this.fixture.compact({ lastStableOffset, nowMs: this.#nowMs }, cleaner).catch((error: unknown) => {
        if (!isTidemarkError(error) || error.code !== "DISK_FULL") throw error;
      });
    });
  }

  /** The log opens without what was saved of producers: everything comes from the records. */
  async reopenWithoutSnapshots(): Promise<void> {
    await this.fixture.log.close();
    const { disk } = this.fixture;
    for (const name of await disk.list("orders-0")) {
      if (name.endsWith(".snapshot")) await disk.remove(`orders-0/${name}`);
    }
    await this.open();
  }

  /** The log holds what was promised and nothing else. `readers`: how many begin, one behind the other. */
  async check(readers = 3): Promise<void> {
    const { log } = this.fixture;
    assert(log.logEnd >= this.writtenEnd, `the log ends at ${log.logEnd}, promised was ${this.writtenEnd}`);
    this.#written = this.#written.filter((bytes) => lastOffsetOf(bytes, 0) < log.logEnd);
    this.writtenEnd = log.writtenEnd;
    const committed = committedIn(this.#written);
    for (let reader = 0; reader < readers; reader++) {
      const from = offset(Math.floor((committed.end * reader) / readers));
      // Every other one gets a single batch at a time.
      const maxBytes = reader % 2 === 0 ? 1 : 100_000;
      const seen = await readCommitted(log, from, { endOffset: committed.end, maxBytes });
      const fault = faultOf(seen, { from, of: committed.content });
      assert(fault === null, `a reader of ${maxBytes} bytes from ${from} on finds ${fault}`);
    }
    this.#checkProducers();
    await this.#checkAborted();
  }

  #checkProducers(): void {
    const [expected, found] = [producersOf(this.#written), this.fixture.log.producers].map((states) =>
      [...states.describe()]
        .sort((one, other) => one.producerId - other.producerId)
        .map(({ lastTimestampMs: _, ...known }) => JSON.stringify(known))
        .join(),
    );
    assert(expected === found, `of producers the log knows ${found}, and should know ${expected}`);
  }

  /** A reader takes a listed producer for aborted until it finds the marker: each must stand. */
  async #checkAborted(): Promise<void> {
    const { log } = this.fixture;
    for (const { producerId, lastOffset } of await log.abortedBetween(offset(0), log.logEnd)) {
      const [marker] = await log.read(lastOffset, { endOffset: log.logEnd, maxBytes: 1 });
      const isThere = marker !== undefined && producerIdOf(marker, 0) === producerId;
      assert(isThere && readEndMarker(marker, 0)?.isCommit === false, `the marker at ${lastOffset} stands`);
    }
  }
}

function producersOf(written: readonly Uint8Array[]): ProducerStates {
  const states = new ProducerStates();
  for (const bytes of written) states.update(bytes, 0, { lastOffset: lastOffsetOf(bytes, 0), nowMs: 0 });
  return states;
}

/** Every committed record below the last stable offset, and that. */
function committedIn(written: readonly Uint8Array[]): { content: Content; end: Offset } {
  const logEnd = written.length === 0 ? 0 : lastOffsetOf(written.at(-1)!, 0) + 1;
  const unstable = producersOf(written).firstOpen;
  const end = offset(unstable < 0 ? logEnd : unstable);
  const all = new Map(written.flatMap(contentOf));
  const committed = committedOf(written).map(placeOf);
  return { content: new Map(committed.filter((at) => at < end).map((at) => [at, all.get(at)!])), end };
}

const contentOf = (bytes: Uint8Array): [number, KeyedValue][] =>
  [...recordsOf(bytes)].map(({ offset: at, key, value }) => [at, [textOf(key), value === null ? null : textOf(value)]]);

/** The offset in "7:a". */
const placeOf = (shown: string): number => Number.parseInt(shown, 10);

const textOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();

/** What a consumer with read committed is shown: "7:a". */
async function readCommitted(
  log: PartitionLog,
  from: Offset,
  bounds: { endOffset: Offset; maxBytes: number },
): Promise<string[]> {
  const shown: string[] = [];
  for (let at = from; at < bounds.endOffset;) {
    const views = await log.read(at, bounds);
    const end = endOf(views.at(-1)!);
    shown.push(...shownOf(views, await log.abortedBetween(at, end)));
    at = end;
  }
  return shown.filter((one) => placeOf(one) >= from);
}

/** Why what a reader was `shown` from an offset on cannot be left of the committed records; null when it can. */
function faultOf(shown: readonly string[], { from, of }: { from: number; of: Content }): string | null {
  const isStrange = (one: string): boolean => {
    const record = of.get(placeOf(one));
    return record === undefined || one !== `${placeOf(one)}:${record[1] ?? ""}`;
  };
  const stranger = shown.find(isStrange);
  if (stranger !== undefined) return `${stranger}, which was not committed`;
  const seen = new Map(shown.map((one) => [placeOf(one), of.get(placeOf(one))!]));
  const [expected, found] = [newestFrom(of, from), newestFrom(seen, from)];
  for (const key of new Set([...expected.keys(), ...found.keys()])) {
    if (expected.get(key) !== found.get(key)) return `${key}=${found.get(key)}, not ${expected.get(key)}`;
  }
  return null;
}

/** The newest value of each key that has one. */
function newestFrom(content: Content, from: number): Map<string, string> {
  const newest = new Map<string, string>();
  for (const [at, [key, value]] of [...content].sort(([one], [other]) => one - other)) {
    if (at < from) continue;
    if (value === null) newest.delete(key);
    else newest.set(key, value);
  }
  return newest;
}

/** Random lives, each with its end. */
export const transactAtRandom = (random: Random, config: Partial<LogConfig>): Promise<TransactionalLife> =>
  liveAndDie(new TransactionalLife(config), random, {
    deedsMax: 80,
    stepsToLive: (below) => 1 + below(below(3) === 0 ? 900 : 250),
    fatalRecoveryOneIn: 2,
    doSomething,
  });

const PRODUCERS = 4;

export async function doSomething(life: TransactionalLife, below: Below): Promise<void> {
  const producer = 1 + below(PRODUCERS);
  switch (below(17)) {
    case 0:
      return life.checkpoint();
    case 1:
      return await life.restart();
    case 2:
      return life.wait(below(1500));
    case 16:
      return await life.compactInPart(below(3));
    case 3:
    case 4:
      return await life.compact(below(4) === 0 ? { keyBytesMax: 24 * (4 + below(8)) } : {});
    case 5:
    case 6:
    case 7:
    case 8:
      return await life.end(producer, below(3) > 0);
    default: {
      const records = Array.from({ length: 1 + below(3) }, () => recordOf(below));
      return await life.write(below(5) === 0 ? null : producer, records);
    }
  }
}

const recordOf = (below: Below): KeyedValue => [`key-${below(6)}`, below(6) === 0 ? null : String(below(1000))];
