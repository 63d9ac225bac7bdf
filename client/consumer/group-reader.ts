import { type Clock, sleep, type Timer, within } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { ReadEpochs } from "#protocol/records/read-epochs.ts";
import { denialIn, failureText, reasonOf, throwIfPermanent } from "../errors.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { RetryBudget } from "../retry-budget.ts";
import { type Generation, GroupMember } from "./group-member.ts";
import type { ReadRecord } from "./read-record.ts";
import { type Start, startIn } from "./start-position.ts";
import { type Cursor, RETRY_BUDGET_MS, type TopicReader } from "./topic-reader.ts";

interface GroupOptions {
  readonly topic: string;
  readonly group: string;
  /** Used if a partition has no committed offset, or that offset is out of range. */
  readonly start: Start;
  /** Continues past the end offsets seen at startup. */
  readonly follows: boolean;
  /** Called when none of the assigned partitions has a committed offset. */
  readonly onNoOffsets?: () => void;
}

interface GroupReadOptions {
  isOver(): boolean;
  /** Processes records of one partition, and returns the offset to commit. */
  onRecords(records: readonly ReadRecord[], next: bigint): Promise<bigint>;
}

const HEARTBEAT_MS = 1000;
const IDLE_POLL_MS = 100;
/** If the coordinator does not confirm in time that the member left, its session expires instead. */
const LEAVE_MS_MAX = 3000;
/** The errors after which the member must rejoin its group. */
const FENCED = ["REBALANCE_IN_PROGRESS", "ILLEGAL_GENERATION", "UNKNOWN_MEMBER_ID"];
/** Descriptions of the group errors that are not retriable. */
const refusals: Readonly<Record<string, string>> = {
  INCONSISTENT_GROUP_PROTOCOL: "its members use a protocol or assignor that this command does not support",
  INVALID_GROUP_ID: "the group id is not valid",
  GROUP_MAX_SIZE_REACHED: "the group has reached its maximum size",
  OFFSET_METADATA_TOO_LARGE: "the offset metadata exceeds the brokers' limit",
};

/**
 * Reads as a member of a classic consumer group. Records are committed before `onRecords` gets more of their
 * partition. After a rebalance in between, the partition's next owner may receive them again.
 */
export class GroupReader {
  readonly #clock: Clock;
  readonly #member: GroupMember;
  readonly #reader: TopicReader;
  readonly #options: GroupOptions;
  readonly #retryBudget: RetryBudget;
  /** Null during a rebalance. */
  #generation: Generation | null = null;
  /** Why the membership ended permanently. */
  #failure: Error | null = null;
  #hasLeft = false;
  #heartbeatTimer: Timer | null = null;

  constructor(client: KafkaClient, reader: TopicReader, options: GroupOptions) {
    this.#clock = client.clock;
    this.#member = new GroupMember(client, options);
    this.#reader = reader;
    this.#options = options;
    this.#retryBudget = new RetryBudget(RETRY_BUDGET_MS, client.clock);
  }

  /** Leaves the group when it is done. @throws TidemarkError PEER_UNREACHABLE, BAD_INPUT, REFUSED. */
  async read(options: GroupReadOptions): Promise<void> {
    const bounds = await this.#reader.bounds(null);
    const ends = this.#options.follows ? null : await this.#reader.ends(bounds);
    try {
      this.#generation = await this.#withRetries(() => this.#member.join());
      this.#keepMembership().catch((error: Error) => {
        this.#generation = null;
        this.#failure = error;
      });
      await this.#readGenerations(ends, options);
    } finally {
      await this.leave();
    }
  }

  /** Sends no commit from now on, not even a retry, and leaves the group. Never rejects. */
  async leave(): Promise<void> {
    this.#hasLeft = true;
    this.#heartbeatTimer?.cancel();
    await within(this.#clock, LEAVE_MS_MAX, this.#member.leave()).catch(() => {});
  }

  async #readGenerations(ends: ReadonlyMap<number, bigint> | null, options: GroupReadOptions): Promise<void> {
    while (!options.isOver()) {
      if (this.#failure !== null) throw this.#failure;
      const generation = this.#generation;
      if (generation === null) {
        await sleep(this.#clock, IDLE_POLL_MS);
        continue;
      }
      const isOver = (): boolean => options.isOver() || this.#generation !== generation;
      const cursors = await this.#cursors(generation, ends);
      await this.#reader.read(cursors, {
        isOver,
        onRecords: (records, cursor) => this.#take({ records, cursor }, generation, options),
        onTruncated: (cursor) => this.#commit(generation, [cursor]),
      });
      // Everything up to the ends is read; a member without partitions has nothing to read at all.
      if (ends !== null && this.#generation === generation) return;
      if (ends === null && generation.partitions.length === 0) await sleep(this.#clock, IDLE_POLL_MS);
    }
  }

  /** Sends heartbeats and rejoins after a rebalance, also while `onRecords` is blocked. */
  async #keepMembership(): Promise<void> {
    while (!this.#hasLeft) {
      if (this.#generation !== null) {
        await new Promise<void>((resolve) => (this.#heartbeatTimer = this.#clock.after(HEARTBEAT_MS, resolve)));
      }
      await this.#withRetries(async () => {
        const generation = this.#generation;
        if (this.#hasLeft) return;
        if (generation === null) this.#generation = await this.#member.join();
        else await this.#within(generation, () => this.#member.heartbeat(generation));
      });
    }
  }

  async #cursors(generation: Generation, ends: ReadonlyMap<number, bigint> | null): Promise<Cursor[]> {
    if (generation.partitions.length === 0) return [];
    const { start } = this.#options;
    const offsets = await this.#withRetries(() => this.#member.committed(generation));
    const committed = offsets
      .filter(({ offset }) => offset >= 0n)
      .map(({ partition, offset, leaderEpoch }): Cursor => {
        return { partition, next: offset, epochs: new ReadEpochs({ offset: Number(offset), leaderEpoch }), end: null };
      });
    if (committed.length === 0) this.#options.onNoOffsets?.();
    for (const cursor of await this.#reader.validate(committed)) await this.#commit(generation, [cursor]);
    const byPartition = new Map(committed.map((cursor) => [cursor.partition, cursor]));
    const bounds = await this.#reader.bounds(generation.partitions);
    const addedEnds = await this.#reader.ends(bounds.filter(({ partition }) => ends?.has(partition) === false));
    const started: Cursor[] = [];
    const cursors = bounds.map(({ partition, beginning, end, leaderEpoch }) => {
      const cursor = byPartition.get(partition);
      const readEnd = ends?.get(partition) ?? addedEnds.get(partition) ?? end;
      const limit = { end: ends === null ? null : readEnd < end ? readEnd : end };
      // A validated offset is in the log, even if it is above the last stable offset.
      if (cursor !== undefined && cursor.epochs.last >= 0 && cursor.next >= beginning) return { ...cursor, ...limit };
      const isInRange = cursor !== undefined && cursor.next >= beginning && cursor.next <= end;
      const next = isInRange ? cursor.next : startIn(start, { beginning, end, atTime: end });
      if (cursor !== undefined && !isInRange) {
        const event = `the committed offset ${cursor.next} is out of range (${beginning} to ${end})`;
        this.#reader.warn(partition, `${event}; continuing at offset ${next}`);
      }
      const placed = { partition, next, epochs: new ReadEpochs({ offset: Number(next), leaderEpoch }), ...limit };
      if (!isInRange) started.push(placed);
      return placed;
    });
    // Otherwise the next member would start at a later end, and skip the records in between.
    if (start.kind === "end" && started.length > 0) await this.#commit(generation, started);
    return cursors;
  }

  async #take(
    { records, cursor }: { readonly records: readonly ReadRecord[]; readonly cursor: Cursor },
    generation: Generation,
    options: GroupReadOptions,
  ): Promise<void> {
    // Another member may own the partition by now.
    if (this.#generation !== generation) return;
    const next = await options.onRecords(records, cursor.next);
    if (next > records[0]!.offset) await this.#commit(generation, [{ ...cursor, next }]);
  }

  #commit(generation: Generation, cursors: readonly Cursor[]): Promise<void> {
    const { topic } = this.#options;
    const committed = cursors.map(({ partition, next, epochs }) => {
      return { topic, partition, offset: next, leaderEpoch: epochs.last };
    });
    return this.#withRetries(() => this.#within(generation, () => this.#member.commit(generation, committed)));
  }

  /** Sends a request if `generation` is still current. The response may be the first sign that it is not. */
  async #within(generation: Generation, ask: () => Promise<void>): Promise<void> {
    if (this.#generation !== generation || this.#hasLeft) return;
    try {
      await ask();
    } catch (error) {
      if (!FENCED.includes(reasonOf(error))) throw error;
      // The member may have joined a newer generation in the meantime.
      if (this.#generation === generation) this.#generation = null;
    }
  }

  #withRetries<T>(attempt: () => Promise<T>): Promise<T> {
    return this.#retryBudget.with(attempt, (error, isOver) => this.#judge(error, isOver));
  }

  #judge(error: unknown, isOver: boolean): void {
    throwIfPermanent(error);
    const reason = reasonOf(error);
    const { group } = this.#options;
    const denial = denialIn(error);
    if (denial !== null) throw new TidemarkError("REFUSED", `group ${group}: ${denial}`, { cause: error });
    if (Object.hasOwn(refusals, reason)) {
      throw new TidemarkError("REFUSED", `group ${group}: ${refusals[reason]} (${reason})`, { cause: error });
    }
    if (!isOver) return;
    const says = `cannot join group ${group}: ${failureText(error)}`;
    throw new TidemarkError("PEER_UNREACHABLE", says, { cause: error });
  }
}
