import { assert } from "#base/assert.ts";
import { type LeaderEpoch, leaderEpoch, lowerOffset, NO_EPOCH, type Offset, offset } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import { lastOffsetOf, leaderEpochOf, stampPosition } from "#protocol/records/record-batch.ts";
import { REMOTE_STATE_NAME } from "../files/file-names.ts";
import type { LogConfig } from "../log-config.ts";
import { encodeSnapshot } from "../producers/producer-snapshot.ts";
import { type AbortedTransaction, ProducerStates } from "../producers/producer-state.ts";
import type { Checkpoint } from "../recovery/decide/stored-log.ts";
import type { RemoteState } from "../remote/remote-state.ts";
import { putFile } from "./file-damage.ts";
import { batchOf, endOf, type LogFixture } from "./log-fixture.ts";
import { type Below, liveAndDie, MortalLog } from "./mortal-log.ts";
import { TIERING, uploadedOf } from "./remote-states.ts";
import { applyRetention } from "./retention.ts";

/** The batches of a partition from offset 0 on, in whichever tier they are. */
type History = readonly Uint8Array[];

const endOfHistory = (history: History): Offset => (history.length === 0 ? offset(0) : endOf(history.at(-1)!));
const below = (history: History, end: number): History => history.filter((batch) => lastOffsetOf(batch, 0) < end);
const from = (history: History, start: number): History => history.filter((batch) => lastOffsetOf(batch, 0) >= start);
const isSame = (one: History, other: History): boolean => Buffer.concat(one).equals(Buffer.concat(other));

function epochAt(history: History, at: Offset): LeaderEpoch {
  const batch = history.find((one) => lastOffsetOf(one, 0) >= at);
  return batch === undefined ? NO_EPOCH : leaderEpochOf(batch, 0);
}

function replayed(history: History): { states: ProducerStates; aborted: AbortedTransaction[] } {
  const states = new ProducerStates();
  const update = (batch: Uint8Array) => states.update(batch, 0, { lastOffset: lastOffsetOf(batch, 0), nowMs: 0 });
  return { states, aborted: history.flatMap((batch) => update(batch) ?? []) };
}

/** Adds a batch of one of three producers, two of them transactional. */
function extended(history: History, { epoch, pick }: { epoch: number; pick: Below }): History {
  const id = pick(3);
  const known = [...replayed(history).states.describe()].find(({ producerId }) => producerId === id);
  const baseOffset = endOfHistory(history);
  const values = Array.from({ length: 1 + pick(3) }, () => `${baseOffset}@${epoch}`.padEnd(pick(200), "."));
  const producer = { id, epoch: 0, baseSequence: (known?.lastSequence ?? -1) + 1 };
  const batch =
    (known?.openSince ?? -1) >= 0 && pick(3) > 0
      ? endMarker({ producerId: id, producerEpoch: 0, coordinatorEpoch: 0, isCommit: pick(2) === 0 }, 1000)
      : batchOf(values, { producer, isTransactional: id > 0 });
  stampPosition(batch, 0, { baseOffset, leaderEpoch: leaderEpoch(epoch) });
  return [...history, batch];
}

/** The life of a tiered log on a disk that may die at any step. The object store is a list of histories. */
class TieredLife extends MortalLog {
  readonly #pick: Below;
  #history: History = [];
  /** What the log had before each truncation or restart that did not end: a power loss may still undo them. */
  readonly #unreplaced: History[] = [];
  /** What the store had, by the sequence of its manifest. */
  readonly #stored: History[] = [[]];
  /** The log may start here at the latest. */
  #deletedEnd = 0;
  /** Producer state may lack the records below this offset: retention, or a truncation below the local log. */
  #forgottenEnd = 0;
  #checkpoint: Checkpoint | null = null;

  constructor(config: Partial<LogConfig>, pick: Below) {
    super(config, { keepsTail: false });
    this.#pick = pick;
  }

  override open(options: Parameters<LogFixture["open"]>[0] = {}): Promise<void> {
    const checkpoint = this.#checkpoint;
    return super.open({ ...options, checkpoint, isNewerThanCheckpoint: checkpoint === null, isOfThisVersion: true });
  }

  override checkpoint(): void {
    if (this.isDead) return;
    this.#checkpoint = { ...this.fixture.checkpoint, logStart: this.fixture.log.keptStart, isVerified: true };
  }

  /** A batch boundary from `min` to `max`; `min` if there is none. */
  #boundary({ min, max }: { min: number; max: number }, history = this.#history): Offset {
    const ends = [0, ...history.map(endOf)].filter((end) => end >= min && end <= max);
    return offset(ends[Math.max(this.#pick(ends.length), this.#pick(ends.length))] ?? min);
  }

  #manifest(history: History, range: { from: Offset; to: Offset }, cleanedEnd = offset(0)): RemoteState {
    const sequence = this.#stored.push(history) - 1;
    const manifest = { generation: "a1", leaderEpoch: leaderEpoch(0), sequence, writer: "b2" };
    const more = { manifest, startOffset: range.from, cleanedEnd };
    return uploadedOf({ epochAt: (at) => epochAt(history, at) }, range.to, more);
  }

  append(): Promise<void> {
    return this.living(async () => {
      if (this.#pick(5) === 0) this.epoch++;
      for (let count = 1 + this.#pick(5); count > 0; count--) {
        this.#history = extended(this.#history, { epoch: this.epoch, pick: this.#pick });
        assert(this.fixture.log.appendAsFollower(this.#history.at(-1)!.slice()).kind === "appended", "it is appended");
      }
      await this.fixture.written();
    });
  }

  upload(): Promise<void> {
    return this.living(async () => {
      const { log } = this.fixture;
      const to = this.#boundary({ min: Math.max(log.localStart, log.remote?.endOffset ?? 0), max: log.logEnd });
      const cleanedEnd = this.#pick(4) === 0 ? this.#boundary({ min: 0, max: to }) : offset(0);
      assert(
        await log.setRemote(this.#manifest(this.#history, { from: log.logStart, to }, cleanedEnd)),
        "it is stored",
      );
      assert(log.localStart >= cleanedEnd, "the local log starts above what the store has compacted");
    });
  }

  drop(): Promise<void> {
    return this.living(async () => {
      const { log, clock } = this.fixture;
      const options = { nowMs: clock.now(), highWatermark: log.logEnd, isShortOfSpace: this.#pick(3) === 0 };
      const any = this.#boundary({ min: 0, max: log.remote?.endOffset ?? 0 });
      const end = this.#pick(2) === 0 ? any : await log.localRetentionEnd(options);
      await log.dropLocalBelow(end);
      if (this.isDead) return;
      assert(log.localStart >= end, `the local log starts at ${log.localStart}, not at ${end}`);
      assert((log.segments[1]?.baseOffset ?? Infinity) > end || end <= log.logStart, "the segments below are gone");
    });
  }

  deleteRecords(): Promise<void> {
    return this.living(async () => {
      const { log, clock } = this.fixture;
      const start = this.#boundary({ min: log.logStart, max: (log.logStart + log.logEnd) / 2 });
      this.#deletedEnd = Math.max(this.#deletedEnd, start);
      if (start > log.copyStart) this.#forgottenEnd = Math.max(this.#forgottenEnd, start);
      log.advanceLogStart(start);
      const options = { highWatermark: log.logEnd, nowMs: clock.now(), isDeletedOnly: true };
      await applyRetention(log, { ...options, storeStart: () => this.checkpoint() });
    });
  }

  /** Mostly above what the store has; below it as after an override of an unclean election. */
  truncate(): Promise<void> {
    return this.living(async () => {
      const { log } = this.fixture;
      const min = this.#pick(4) === 0 ? log.logStart : Math.max(log.logStart, log.remote?.endOffset ?? 0);
      const end = this.#boundary({ min, max: log.logEnd });
      if (end < log.copyStart) this.#forgottenEnd = Math.max(this.#forgottenEnd, end);
      await this.#replace(below(this.#history, end), { keptEnd: end, work: () => log.truncateTo(end) });
    });
  }

  /** At the end of a store that may continue another history than the local log. */
  restartAt(): Promise<void> {
    return this.living(async () => {
      const { log } = this.fixture;
      let history = below(this.#history, this.#boundary({ min: 0, max: log.logEnd }));
      this.epoch++;
      for (let count = this.#pick(9); count > 0; count--)
        history = extended(history, { epoch: this.epoch, pick: this.#pick });
      const to = endOfHistory(history);
      const at = this.#pick(3) === 0 ? this.#boundary({ min: 0, max: to }, history) : to;
      const logStart = this.#pick(2) === 0 ? offset(0) : this.#boundary({ min: 0, max: at / 2 }, history);
      this.#deletedEnd = Math.max(this.#deletedEnd, logStart);
      const producerSnapshot = encodeSnapshot(replayed(below(history, at)).states);
      const point = { offset: at, logStart, remote: this.#manifest(history, { from: logStart, to }), producerSnapshot };
      await this.#replace(below(history, at), { keptEnd: at, work: () => log.restartAt(point) });
      assert(log.logStart === logStart && log.ackableEnd === at, "the log continues the store");
      this.#forgottenEnd = 0;
      this.#deletedEnd = logStart;
    });
  }

  async #replace(history: History, { keptEnd, work }: { keptEnd: Offset; work: () => Promise<void> }): Promise<void> {
    this.#unreplaced.push(this.#history);
    this.#history = history;
    await this.truncating(keptEnd, work);
    this.#unreplaced.pop();
    // As a follower does before it appends again.
    if (
      keptEnd < (this.#checkpoint?.recoveryPoint ?? 0) ||
      this.fixture.log.logStart < (this.#checkpoint?.logStart ?? 0)
    )
      this.checkpoint();
  }

  /** The dropped offsets are a damaged range until the leader sends the state again. */
  loseStateFile(): Promise<void> {
    return this.living(async () => {
      const { remote, logStart } = this.fixture.log;
      if (remote === null) return;
      this.dieAt(Number.MAX_SAFE_INTEGER);
      await this.fixture.log.flush();
      this.checkpoint();
      await putFile(this.fixture.disk, REMOTE_STATE_NAME, this.#pick(2) === 0 ? null : Uint8Array.of(1, 2, 3));
      await this.crash({ losesPageCache: false });
      const { log } = this.fixture;
      assert(log.logStart <= logStart, `the log start has risen from ${logStart} to ${log.logStart}`);
      log.advanceLogStart(logStart);
      assert(await log.setRemote(remote), "the state is accepted again");
      if (log.damage.ranges.length > 0) await log.dropLocalBelow(remote.endOffset);
      await this.check();
      this.dieAt(1 + this.#pick(100));
    });
  }

  async check(): Promise<void> {
    const { log } = this.fixture;
    const { logStart, localStart, copyStart, logEnd, remote } = log;
    const state = JSON.stringify({ logStart, localStart, copyStart, logEnd, remote, damage: log.damage.ranges });
    assert(logStart <= this.#deletedEnd, `only ${this.#deletedEnd} offsets were deleted: ${state}`);
    assert(logEnd >= this.writtenEnd, `${this.writtenEnd} offsets were promised: ${state}`);
    assert(log.damage.ranges.length === 0 && log.stateGapAt === null, `a crash is no damage: ${state}`);
    const isCovered = remote !== null && remote.startOffset <= logStart && localStart <= remote.endOffset;
    assert(localStart === logStart || isCovered, `the store has what the disk lacks: ${state}`);
    const local = await this.fixture.readAll(copyStart);
    const stored = below(this.#stored[remote?.manifest.sequence ?? 0]!, remote?.endOffset ?? 0);
    const history = [this.#history, ...this.#unreplaced]
      .map((one) => below(one, logEnd))
      .find(
        (one) =>
          endOfHistory(one) === logEnd &&
          isSame(from(one, copyStart), local) &&
          isSame(below(one, remote?.endOffset ?? 0), stored),
      );
    assert(history !== undefined, `both tiers hold one history: ${state}`);
    for (let at = logStart; at < logEnd; at = offset(at + 1)) {
      assert(log.epochAt(at) === epochAt(history, at), `the epoch at ${at} is ${log.epochAt(at)}: ${state}`);
    }
    if (this.#forgottenEnd === 0) await this.#checkProducers(history, state);
    this.#history = history;
    this.writtenEnd = logEnd;
    this.syncedEnd = Math.min(this.syncedEnd, logEnd);
    // A broker checkpoints a recovered log before it appends.
    this.checkpoint();
  }

  async #checkProducers(history: History, state: string): Promise<void> {
    const { log } = this.fixture;
    const { states, aborted } = replayed(history);
    const textOf = (some: ProducerStates): string =>
      [...some.stored()]
        .map((one) => JSON.stringify(one))
        .sort()
        .join();
    assert(textOf(log.producers) === textOf(states), `producer state is that of both tiers: ${state}`);
    const to = states.hasOpenTransaction ? lowerOffset(states.firstOpen, log.logEnd) : log.logEnd;
    if (to <= log.localStart) return;
    const markers = (some: readonly AbortedTransaction[]): string =>
      some
        .map((one) => one.lastOffset)
        .sort((one, other) => one - other)
        .join();
    const expected = aborted.filter(({ firstOffset, lastOffset }) => firstOffset < to && lastOffset >= log.localStart);
    assert(markers(await log.abortedBetween(log.localStart, to)) === markers(expected), `aborts are known: ${state}`);
  }
}

export function liveTiered(random: Random, config: Partial<LogConfig>): Promise<TieredLife> {
  const pick: Below = (bound) => Math.floor(random.next() * bound);
  const tiering = { ...TIERING, localRetentionBytes: pick(2000) };
  return liveAndDie(new TieredLife({ ...config, tiering }, pick), random, {
    deedsMax: 40,
    stepsToLive: (upTo) => 1 + upTo(upTo(3) === 0 ? 600 : 120),
    fatalRecoveryOneIn: 3,
    doSomething,
  });
}

async function doSomething(life: TieredLife, pick: Below): Promise<void> {
  const choice = pick(24);
  if (choice < 4) return await life.upload();
  if (choice < 8) return await life.drop();
  if (choice < 10) return await life.truncate();
  if (choice === 10) return await life.restartAt();
  if (choice === 11) return pick(3) === 0 ? await life.deleteRecords() : undefined;
  if (choice === 12) return pick(3) === 0 ? await life.loseStateFile() : undefined;
  if (choice === 13) return await life.flush();
  if (choice === 14) return await life.restart();
  if (choice === 15) return life.checkpoint();
  return await life.append();
}
