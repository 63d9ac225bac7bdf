import { assert } from "#base/assert.ts";
import { isTidemarkError } from "#base/errors.ts";
import { type LeaderEpoch, type Offset, offset } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { baseOffsetOf, lastOffsetOf, leaderEpochOf } from "#protocol/records/record-batch.ts";
import { METADATA_NAME } from "../files/file-names.ts";
import type { LogConfig } from "../log-config.ts";
import type { Checkpoint } from "../recovery/decide/stored-log.ts";
import { type AbortedTransaction, ProducerStates } from "../producers/producer-state.ts";
import { copyDirectory, type DirectoryCopy, putFile, restoreDirectory } from "./file-damage.ts";
import { LogFixture } from "./log-fixture.ts";
import type { Below } from "./mortal-log.ts";

const STOPS = ["clean stop", "kill", "power loss"] as const;
const FAULTS = ["none", "bit", "bit", "header bit", "zeros", "short", "long", "missing", "older", "all older"] as const;

const EPOCH_AT = 12;

type Stop = (typeof STOPS)[number];
type Fault = (typeof FAULTS)[number];

/** A log that is stopped, gets one fault in its directory, and is opened again. */
class DamagedLife {
  readonly #fixture: LogFixture;
  readonly #random: Random;
  readonly #below: Below;
  /** What the log must hold. */
  #batches: Uint8Array[] = [];
  #epoch = 0;
  #sequence = 0;
  #checkpoint: Checkpoint | null = null;
  #older: DirectoryCopy = new Map();
  /** What happened last, for messages. */
  story = "";

  constructor(random: Random, config: Partial<LogConfig>) {
    this.#fixture = new LogFixture(config);
    this.#random = random;
    this.#below = (bound) => Math.floor(random.next() * bound);
  }

  async live(): Promise<void> {
    const fixture = this.#fixture;
    await fixture.open();
    await this.#work(5 + this.#below(20));
    this.#older = await copyDirectory(fixture.disk);
    await this.#work(1 + this.#below(20));
    const stop = STOPS[this.#below(STOPS.length)]!;
    const promised = await this.#stop(stop);
    const { fault, name } = await this.#damage(stop);
    this.story = `${stop}, ${fault} ${name}`;
    await this.#open(stop);
    await this.#checkContent();
    this.#checkLoss({ stop, fault, name, promised });
    // A follower goes on: it truncates, appends and restarts, with whatever is still damaged.
    await this.#truncate(this.#below(6));
    await this.#work(this.#below(6));
    const again = STOPS[this.#below(STOPS.length)]!;
    this.story += `, then ${again}`;
    await fixture.log.flush();
    const end = await this.#stop(again);
    await this.#open(again);
    await this.#checkContent();
    assert(fixture.log.logEnd === end || fixture.recovery.isDamaged, `the log still ends at ${end}`);
  }

  async #work(steps: number): Promise<void> {
    const fixture = this.#fixture;
    for (let step = 0; step < steps; step++) {
      const choice = this.#below(14);
      if (choice === 0) await fixture.log.flush();
      else if (choice === 1) this.#writeCheckpoint();
      else if (choice <= 3) fixture.log.startEpoch((this.#epoch += 1 + this.#below(2)) as LeaderEpoch);
      else await this.#append(choice === 4 ? "marker" : choice <= 6 ? "transactional" : "plain");
    }
  }

  async #append(kind: "marker" | "transactional" | "plain"): Promise<void> {
    const fixture = this.#fixture;
    const { log } = fixture;
    const from = log.logEnd;
    const values = Array.from({ length: 1 + this.#below(3) }, (_, at) => `${from + at}@${this.#epoch}`);
    const isTransactional = kind === "transactional";
    const producer = { id: isTransactional ? 1 : 2, epoch: 0, baseSequence: (this.#sequence += 3) };
    log.startEpoch(this.#epoch as LeaderEpoch);
    if (kind === "marker") fixture.end({ producerId: 1, isCommit: this.#below(2) === 0 });
    else fixture.append(values, { epoch: this.#epoch, producer, isTransactional });
    this.#batches.push(log.readTail(from, { endOffset: log.logEnd, maxBytes: 1 })![0]!.slice());
    await fixture.written();
  }

  #writeCheckpoint(): void {
    const { checkpoint, log } = this.#fixture;
    this.#checkpoint = { ...checkpoint, highWatermark: log.ackableEnd, isVerified: true };
  }

  async #truncate(batches: number): Promise<void> {
    const { log, disk } = this.#fixture;
    this.#batches = this.#batches.filter((batch) => lastOffsetOf(batch, 0) < log.logEnd);
    const [first] = this.#batches.splice(Math.max(0, this.#batches.length - batches));
    const end = first === undefined ? log.logEnd : baseOffsetOf(first, 0);
    await log.truncateTo(end);
    assert(log.logEnd === end, `the log is truncated to ${end}, not to ${log.logEnd}`);
    this.#epoch++;
    // The broker has registered.
    await disk.remove(`${log.folder}/damaged`);
    this.#writeCheckpoint();
  }

  /** Resolves to the offset below which nothing may be lost without notice. */
  async #stop(stop: Stop): Promise<Offset> {
    const { log, disk } = this.#fixture;
    if (stop === "clean stop") {
      await log.close();
      this.#writeCheckpoint();
    }
    const promised = stop === "power loss" ? log.syncedEnd : log.writtenEnd;
    disk.crash({ losesPageCache: stop === "power loss", random: this.#random });
    return promised;
  }

  async #open(stop: Stop): Promise<void> {
    const checkpoint = this.#checkpoint ?? { recoveryPoint: offset(0), logStart: offset(0), isVerified: true };
    await this.#fixture.open({ checkpoint, isCleanStart: stop === "clean stop", hasPageCache: stop === "kill" });
  }

  async #damage(stop: Stop): Promise<{ fault: Fault; name: string }> {
    const { disk } = this.#fixture;
    const files = await copyDirectory(disk);
    const fault = FAULTS[this.#below(FAULTS.length)]!;
    const isOfRecords = fault === "header bit" || this.#below(2) === 0;
    const names = [...files.keys()].filter((one) => one !== METADATA_NAME && one.endsWith(".log") === isOfRecords);
    const name = names[this.#below(2) === 0 ? names.length - 1 : this.#below(names.length)];
    if (name === undefined || fault === "none") return { fault: "none", name: "" };
    const content = files.get(name)!;
    const damaged = this.#damaged(content.slice(), { fault, name });
    if (stop === "power loss" && fault.endsWith("bit") && this.#changesUnsyncedEpoch(content, damaged!)) {
      return { fault: "none", name: "" };
    }
    await (fault === "all older" ? restoreDirectory(disk, this.#older) : putFile(disk, name, damaged));
    return { fault, name };
  }

  /** A stated limit (docs/adr/0008): a power loss may take the only record of such an epoch with it. */
  #changesUnsyncedEpoch(content: Uint8Array, damaged: Uint8Array): boolean {
    const changedAt = content.findIndex((byte, at) => byte !== damaged[at]);
    return this.#batches.some((batch) => {
      const position = Buffer.from(content).indexOf(batch);
      const isUnsynced = baseOffsetOf(batch, 0) >= (this.#checkpoint?.recoveryPoint ?? 0);
      return isUnsynced && position >= 0 && changedAt >= position + EPOCH_AT && changedAt < position + EPOCH_AT + 4;
    });
  }

  #damaged(content: Uint8Array, { fault, name }: { fault: Fault; name: string }): Uint8Array | null {
    const at = this.#below(content.length);
    if (fault === "missing") return null;
    if (fault === "older") return this.#older.get(name) ?? null;
    if (fault === "short") return content.subarray(0, at);
    if (fault === "long") return Buffer.concat([content, content.subarray(at)]);
    if (fault === "zeros") return content.fill(0, at, at + 100);
    const batch = this.#batches[this.#batches.length - 1 - this.#below(4)] ?? content;
    // The fields that the CRC does not cover.
    const header = Math.max(0, Buffer.from(content).indexOf(batch)) + this.#below(17);
    const position = fault === "bit" ? at : header;
    if (position < content.length) content[position] = content[position]! ^ (1 << this.#below(8));
    return content;
  }

  /** Nothing wrong is served, and all that is derived from the records is right or known to be incomplete. */
  async #checkContent(): Promise<void> {
    const { log } = this.#fixture;
    assert(log.logStart === 0, `the log starts at 0, not at ${log.logStart}`);
    assert(log.logEnd <= lastOffsetOf(this.#batches.at(-1) ?? new Uint8Array(61), 0) + 1, "the log has not grown");
    const producers = new ProducerStates();
    const aborted: AbortedTransaction[] = [];
    for (const batch of this.#batches.filter((one) => lastOffsetOf(one, 0) < log.logEnd)) {
      const [from, lastOffset] = [baseOffsetOf(batch, 0), lastOffsetOf(batch, 0)];
      assert(log.epochAt(from) === leaderEpochOf(batch, 0), `offset ${from} has its epoch, not ${log.epochAt(from)}`);
      const read = await unlessDamaged(log.read(from, { endOffset: log.logEnd, maxBytes: 1 }));
      if (read === null) assert(this.#isDamaged(from), `offset ${from} is in a damaged range`);
      else assert(Buffer.concat(read).equals(batch), `the batch at ${from} is served as it was written`);
      const one = producers.update(batch, 0, { lastOffset, nowMs: 0 });
      if (one !== null) aborted.push(one);
    }
    const stable = log.lastStableOffset(log.logEnd);
    assert(!producers.hasOpenTransaction || stable <= producers.firstOpen, "no open transaction is stable");
    const found = await unlessDamaged(log.abortedBetween(offset(0), stable));
    const text = (all: readonly AbortedTransaction[]): string =>
      all.flatMap(({ firstOffset, lastOffset }) => (firstOffset < stable ? [firstOffset, lastOffset] : [])).join();
    if (found === null) assert(log.damage.ranges.length > 0, "only damage hides aborted transactions");
    else assert(text(found) === text(aborted), `the aborted transactions are ${text(aborted)}, not ${text(found)}`);
    if (log.stateGapAt !== null) return assert(this.#isDamaged(log.stateGapAt), "a state gap is a damaged range");
    const stored = (states: ProducerStates): string =>
      JSON.stringify([...states.stored()].map((one) => JSON.stringify(one)).sort());
    assert(stored(log.producers) === stored(producers), "producer state is that of the records");
  }

  #isDamaged(at: Offset): boolean {
    return this.#fixture.log.damage.ranges.some(({ from, to }) => from <= at && at < to);
  }

  /** No loss goes unnoticed, and no more is lost than the fault has destroyed. */
  #checkLoss({ stop, fault, name, promised }: { stop: Stop; fault: Fault; name: string; promised: Offset }): void {
    const { log, recovery } = this.#fixture;
    const checkpointed = Math.max(this.#checkpoint?.recoveryPoint ?? 0, this.#checkpoint?.highWatermark ?? 0);
    // Nothing in the directory knows of whole batches that vanish from the end before any checkpoint names them.
    const isInvisible = ["short", "missing", "older", "all older"].includes(fault) && log.logEnd >= checkpointed;
    assert(log.logEnd >= promised || recovery.isDamaged || isInvisible, `the loss from ${log.logEnd} on is noticed`);
    const lost = this.#batches
      .map((batch) => baseOffsetOf(batch, 0))
      .filter((from) => from < promised && (from >= log.logEnd || this.#isDamaged(from)));
    const isEpochStale = fault === "older" && name.startsWith("leader-epoch");
    if (!name.endsWith(".log") && fault !== "all older" && !isEpochStale) {
      assert(lost.length === 0, `the records at ${lost.join()} are kept`);
    }
    if (fault === "none" && stop !== "power loss") assert(!recovery.isDamaged, "an intact log is reported as intact");
    if (fault.endsWith("bit") && stop !== "power loss") assert(lost.length <= 1, `one bit costs ${lost.join()}`);
  }
}

async function unlessDamaged<T>(read: Promise<T>): Promise<T | null> {
  try {
    return await read;
  } catch (error) {
    if (isTidemarkError(error) && error.code === "LOG_CORRUPT") return null;
    throw error;
  }
}

/** One random life with damage between a stop and a start. Throws what broke. */
export async function liveWithDamage(random: Random, config: Partial<LogConfig>): Promise<void> {
  const life = new DamagedLife(random, config);
  try {
    await life.live();
  } catch (error) {
    throw new Error(`after ${life.story}: ${Error.isError(error) ? error.message : String(error)}`, { cause: error });
  }
}
