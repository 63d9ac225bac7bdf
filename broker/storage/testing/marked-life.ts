import { assert } from "#base/assert.ts";
import { type Offset, offset } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { readEndMarker } from "#protocol/records/end-marker.ts";
import {
  baseOffsetOf,
  batchPositions,
  isTransactional,
  lastOffsetOf,
  producerIdOf,
} from "#protocol/records/record-batch.ts";
import type { LogConfig } from "../log-config.ts";
import { type ProducerDescription, ProducerStates } from "../producers/producer-state.ts";
import { committedOf, shownOf } from "./committed-reader.ts";
import { endOf } from "./log-fixture.ts";
import { type Below, liveAndDie, MortalLog } from "./mortal-log.ts";

const PRODUCERS = 4;

interface Transaction {
  readonly producerId: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
}

/**
 * The life of a log with transactions, on a disk that may die at any step. Whatever is left of it: open transactions,
 * the last stable offset, the aborted ones and what consumers are shown follow from the records that are there.
 */
export class MarkedLife extends MortalLog {
  #count = 0;

  constructor(config: Partial<LogConfig>) {
    super(config, { keepsTail: false });
  }

  #known(id: number): ProducerDescription | undefined {
    return [...this.fixture.log.producers.describe()].find(({ producerId }) => producerId === id);
  }

  /** Appends a batch as the producer would; one outside of transactions only while it has none open. */
  write(id: number, records: number, options: { isTransactional: boolean }): Promise<void> {
    return this.living(async () => {
      const known = this.#known(id);
      const producer = { id, epoch: known?.epoch ?? 0, baseSequence: (known?.lastSequence ?? -1) + 1 };
      const isInside = options.isTransactional || (known?.openSince ?? -1) >= 0;
      const values = Array.from({ length: records }, () => `v${this.#count++}`);
      this.fixture.append(values, { epoch: this.epoch, producer, isTransactional: isInside });
      await this.fixture.written();
    });
  }

  /** Ends the producer's transaction, or repeats the end of the last. */
  end(id: number, { isCommit, bumpsEpoch }: { isCommit: boolean; bumpsEpoch: boolean }): Promise<void> {
    return this.living(async () => {
      const producerEpoch = (this.#known(id)?.epoch ?? 0) + (bumpsEpoch ? 1 : 0);
      this.fixture.end({ producerId: id, producerEpoch, isCommit });
      await this.fixture.written();
    });
  }

  truncateBy(records: number): Promise<void> {
    return this.living(async () => {
      const { log } = this.fixture;
      await log.truncateTo(offset(Math.max(0, log.logEnd - records)));
      this.epoch++;
    });
  }

  async check(): Promise<void> {
    const { log } = this.fixture;
    const views = await this.fixture.readAll();
    const { aborted, open } = transactionsIn(views);
    same([...log.producers.describe()].map(withoutTime), replayed(views), "what is known of producers");
    const stable = Math.min(log.logEnd, ...open);
    same(log.lastStableOffset(log.logEnd), stable, "the last stable offset");
    same(await this.#abortedBetween(0, log.logEnd), aborted, "the aborted transactions");
    const committed = committedOf(views).filter((shown) => Number.parseInt(shown, 10) < stable);
    for (const maxBytes of [1, 250, 100_000]) await this.#checkReads(committed, { stable, maxBytes });
  }

  async #abortedBetween(from: number, to: number): Promise<Transaction[]> {
    const found = await this.fixture.log.abortedBetween(offset(from), offset(to));
    return found.map(({ producerId, firstOffset, lastOffset }) => ({ producerId, firstOffset, lastOffset }));
  }

  /** Consumers that begin anywhere see the same, however small their fetches are. */
  async #checkReads(committed: readonly string[], to: { stable: number; maxBytes: number }): Promise<void> {
    const { log } = this.fixture;
    const endOffset = offset(to.stable);
    for (let from = 0; from < to.stable; from++) {
      const shown: string[] = [];
      for (let at = offset(from); at < to.stable;) {
        const views = await log.read(at, { endOffset, maxBytes: to.maxBytes });
        const end: Offset = endOf(views.at(-1)!);
        shown.push(...shownOf(views, await log.abortedBetween(at, end)));
        at = end;
      }
      const isWanted = (one: string): boolean => Number.parseInt(one, 10) >= from;
      same(shown.filter(isWanted), committed.filter(isWanted), `what is shown from ${from} on`);
    }
  }
}

function same(found: unknown, expected: unknown, what: string): void {
  const [is, shall] = [JSON.stringify(found), JSON.stringify(expected)];
  assert(is === shall, `${what}: ${is}, not ${shall}`);
}

/** When a producer was seen last is not the same after a restart. */
const withoutTime = ({ lastTimestampMs: _, ...known }: ProducerDescription) => known;

function replayed(views: readonly Uint8Array[]): unknown[] {
  const states = new ProducerStates();
  for (const view of views) {
    for (const at of batchPositions(view)) states.update(view, at, { lastOffset: lastOffsetOf(view, at), nowMs: 0 });
  }
  return [...states.describe()].map(withoutTime);
}

/** The aborted transactions by their first offsets, and where the open ones begin, found in the plainest way. */
function transactionsIn(views: readonly Uint8Array[]): { aborted: Transaction[]; open: number[] } {
  const open = new Map<number, number>();
  const aborted: Transaction[] = [];
  for (const view of views) {
    for (const at of batchPositions(view)) {
      const [producerId, marker] = [producerIdOf(view, at), readEndMarker(view, at)];
      const firstOffset = open.get(producerId);
      if (marker === null) {
        if (isTransactional(view, at) && firstOffset === undefined) open.set(producerId, baseOffsetOf(view, at));
        continue;
      }
      open.delete(producerId);
      const isAborted = firstOffset !== undefined && !marker.isCommit;
      if (isAborted) aborted.push({ producerId, firstOffset, lastOffset: lastOffsetOf(view, at) });
    }
  }
  return { aborted: aborted.sort((one, other) => one.firstOffset - other.firstOffset), open: [...open.values()] };
}

/** Random lives, each with its end. */
export const markAtRandom = (random: Random, config: Partial<LogConfig>): Promise<MarkedLife> =>
  liveAndDie(new MarkedLife(config), random, {
    deedsMax: 40,
    stepsToLive: (below) => 1 + below(below(10) === 0 ? 400 : 60),
    fatalRecoveryOneIn: 3,
    doSomething,
  });

async function doSomething(life: MarkedLife, below: Below): Promise<void> {
  const id = below(PRODUCERS);
  switch (below(14)) {
    case 0:
      return await life.flush();
    case 1:
      return life.checkpoint();
    case 2:
      return await life.truncateBy(below(9));
    case 3:
      return await life.restart();
    case 4:
    case 5:
    case 6:
    case 7:
      return await life.end(id, { isCommit: below(2) === 0, bumpsEpoch: below(2) === 0 });
    default:
      return await life.write(id, 1 + below(3), { isTransactional: below(4) > 0 });
  }
}
