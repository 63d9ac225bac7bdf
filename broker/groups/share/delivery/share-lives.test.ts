import { expect, test } from "@jest/globals";
import type { LeaderEpoch, Offset, TopicId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { Deadlines } from "../../../replication/deadlines.ts";
import { seededRandom } from "../../../storage/testing/log-fixture.ts";
import { FakeReplica } from "../../../testing/fake-replica.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { decide, type ShareEvent, type ShareState } from "../coordinator/share-state.ts";
import { acknowledgeTypes } from "./share-partition-state.ts";
import type { SharePartition } from "./share-partition.ts";
import { SharePartitions } from "./share-partitions.ts";
import type { ShareSettings } from "./share-settings.ts";
import type { ShareKey, ShareStateStore } from "./share-state-store.ts";

const KEY: ShareKey = { group: "g", topicId: "1".padStart(32, "0") as TopicId, partition: 0 };
const DELIVERIES_MAX = 4;
const LOCK_MS = 3000;
const LIVES = 30;
const STEPS = 150;
const NOT_AVAILABLE = 15;

const SETTINGS: ShareSettings = {
  shareDeadLetterTopic: "",
  shareDeliveryCountLimit: DELIVERIES_MAX,
  sharePartitionMaxRecordLocks: 20,
  shareRecordLockDurationMs: LOCK_MS,
  shareRenewAcknowledgeEnable: true,
  shareIsolationLevel: "read_uncommitted",
  shareAutoOffsetReset: "earliest",
};

type Pick = (below: number) => number;

/** A share coordinator behind a bad network. What a leader gave up may still come, or may have come twice. */
class FarStore implements ShareStateStore {
  isFar = true;
  state: ShareState = {
    stateEpoch: 1,
    startOffset: 0 as Offset,
    batches: [],
    leaderEpoch: 0 as LeaderEpoch,
    snapshotEpoch: 0,
    updates: 0,
    createdMs: 0,
  };
  readonly #clock: FakeClock;
  readonly #pick: Pick;

  constructor(clock: FakeClock, pick: Pick) {
    this.#clock = clock;
    this.#pick = pick;
  }

  async read(_key: ShareKey, leaderEpoch: LeaderEpoch): Promise<{ errorCode: number; state: ShareState | null }> {
    const errorCode = await this.#ask({ kind: "read", leaderEpoch });
    return { errorCode, state: errorCode === 0 ? this.state : null };
  }

  write(_key: ShareKey, change: Omit<Extract<ShareEvent, { kind: "write" }>, "kind">): Promise<number> {
    return this.#ask({ kind: "write", ...change });
  }

  async #ask(event: ShareEvent): Promise<number> {
    const [isHeard, isAnswered, isRepeated] = this.isFar ? [4, 4, 4].map((of) => this.#pick(of) > 0) : [true, true];
    await this.#pass(this.#pick(this.isFar ? 400 : 10));
    const errorCode = isHeard === true ? this.#decide(event) : NOT_AVAILABLE;
    if (isHeard !== true || isRepeated === true) {
      void this.#pass(this.#pick(2 * LOCK_MS)).then(() => this.#decide(event));
    }
    if (isHeard === true && isAnswered === true) return errorCode;
    await this.#pass(1000);
    return NOT_AVAILABLE;
  }

  #decide(event: ShareEvent): number {
    const decision = decide(this.state, event, { nowMs: 0, updatesMax: 5 });
    if (decision.kind === "refused") return decision.errorCode;
    if (decision.kind === "change" && decision.next !== null) this.state = decision.next;
    return 0;
  }

  #pass(forMs: number): Promise<void> {
    return new Promise((resolve) => void this.#clock.after(forMs, resolve));
  }
}

interface Leader {
  readonly replica: FakeReplica;
  readonly table: SharePartitions;
}

interface Held {
  readonly share: SharePartition;
  readonly member: string;
  readonly first: number;
  readonly last: number;
}

/** What is known of one record from outside. */
interface Fate {
  deliveries: number;
  /** A member has said that it is finished, whatever the answer. */
  isFinished: boolean;
  /** That was answered with success. */
  hasEnded: boolean;
  /** The leader's partition in which somebody has it, or has said something that is being stored. */
  holder: SharePartition | null;
  member: string;
  dueMs: number;
  writes: number;
}

class Life {
  readonly clock = new FakeClock();
  readonly store: FarStore;
  readonly fates: Fate[] = [];
  readonly #deadlines = new Deadlines(this.clock);
  readonly #pick: Pick;
  readonly #batches: Uint8Array[] = [];
  #leader: Leader;
  /** It has not heard of the next one. */
  #replaced: Leader | null = null;
  #held: Held[] = [];

  constructor(seed: number) {
    this.#pick = pickOf(seed);
    this.store = new FarStore(this.clock, this.#pick);
    this.#leader = this.#lead(1);
  }

  #lead(epoch: number): Leader {
    const { clock, store } = this;
    const replica = new FakeReplica(this.#deadlines);
    replica.leaderEpoch = epoch as LeaderEpoch;
    for (const batch of this.#batches) replica.append(batch);
    replica.commit();
    const ports = { clock, logger: silent, deadlines: this.#deadlines, store, settings: () => SETTINGS };
    return {
      replica,
      table: new SharePartitions({
        ...ports,
        loadLetterWriter: () => Promise.reject(new Error("no dead letters are expected")),
        topicName: () => "t",
      }),
    };
  }

  async step(): Promise<void> {
    const steps = [this.#fetch, this.#fetch, this.#fetch, this.#say, this.#say, this.#say, this.#produce];
    const rare = [this.#leave, this.#replace, this.#hear];
    (this.#pick(6) === 0 ? rare[this.#pick(rare.length)]! : steps[this.#pick(steps.length)]!).call(this);
    await this.clock.advance(this.#pick(300));
  }

  #produce(): void {
    const records = Array.from({ length: 1 + this.#pick(6) }, () => ({ value: "v", timestamp: 1 }));
    const batch = buildBatch(records);
    this.#batches.push(batch);
    this.#leader.replica.append(batch);
    this.#leader.replica.commit();
    for (const _ of records) {
      this.fates.push({
        deliveries: 0,
        isFinished: false,
        hasEnded: false,
        holder: null,
        member: "",
        dueMs: 0,
        writes: 0,
      });
    }
  }

  #fetch(): void {
    const isLate = this.#replaced !== null && this.#pick(3) === 0;
    const { replica, table } = isLate ? this.#replaced! : this.#leader;
    const share = table.get(KEY) ?? table.join(KEY, replica);
    const read = share.read(1 + this.#pick(400));
    if (read === null || read instanceof Promise) return;
    const member = `m${this.#pick(3)}`;
    const request = {
      memberId: member,
      recordsMax: 1 + this.#pick(10),
      isStrict: this.#pick(2) === 0,
      stretchRecords: 5,
    };
    const nowMs = this.clock.monotonic();
    for (const { firstOffset: first, lastOffset: last } of share.deliver(read, request).acquired) {
      for (let offset: number = first; offset <= last; offset++) {
        const fate = this.fates[offset]!;
        if (fate.hasEnded && !isLate) throw new Error(`${offset} was finished, and comes again`);
        const isHeld = fate.holder === share && (fate.dueMs > nowMs || fate.writes > 0);
        if (isHeld) throw new Error(`${offset} has two holders`);
        const deliveries = fate.deliveries + 1;
        Object.assign(fate, { deliveries, holder: share, member, dueMs: nowMs + LOCK_MS, writes: 0 });
      }
      this.#held.push({ share, member, first, last });
    }
  }

  #say(): void {
    const [held] = this.#held.splice(this.#pick(this.#held.length), 1);
    if (held === undefined) return;
    const { share, member, first, last } = held;
    const types = Array.from({ length: last - first + 1 }, () => 1 + this.#pick(4));
    this.#acknowledge(held, types);
    if (types.includes(acknowledgeTypes.renew)) this.#held.push({ share, member, first, last });
  }

  #acknowledge({ share, member, first, last }: Held, types: readonly number[]): void {
    const fates = this.fates.slice(first, last + 1);
    const mine = fates.filter(({ holder }) => holder === share);
    for (const fate of mine) fate.writes++;
    const batch = { firstOffset: first as Offset, lastOffset: last as Offset, acknowledgeTypes: types };
    share.acknowledge(member, [batch], (errorCode) => {
      for (const fate of mine) if (fate.holder === share) fate.writes = Math.max(0, fate.writes - 1);
      if (errorCode === 121 || errorCode === 42) return;
      for (const [at, fate] of fates.entries()) {
        const type = types[at];
        if (type === acknowledgeTypes.renew) {
          if (errorCode === 0) fate.dueMs = this.clock.monotonic();
          continue;
        }
        if (errorCode === 0) fate.holder = null;
        if (type === acknowledgeTypes.release) continue;
        fate.isFinished = true;
        fate.hasEnded ||= errorCode === 0;
      }
    });
  }

  /** A member's connection has ended. */
  #leave(): void {
    const member = `m${this.#pick(3)}`;
    for (const fate of this.fates) if (fate.member === member) fate.dueMs = 0;
    this.#held = this.#held.filter((one) => one.member !== member);
    for (const { table } of [this.#leader, this.#replaced ?? this.#leader]) table.get(KEY)?.release(member, () => {});
  }

  #replace(): void {
    this.#hear();
    this.#replaced = this.#leader;
    this.#leader = this.#lead(this.#leader.replica.leaderEpoch + 1);
  }

  #hear(): void {
    if (this.#replaced === null) return;
    this.#replaced.replica.role = "follower";
    this.#replaced.replica.notify();
    this.#replaced = null;
  }

  /** The network heals, and one member takes what is left. */
  async finish(): Promise<void> {
    this.#hear();
    this.store.isFar = false;
    for (let round = 0; round < 500 && this.store.state.startOffset < this.fates.length; round++) {
      this.#fetch();
      for (const held of this.#held.splice(0)) {
        this.#acknowledge(held, [...Array(held.last - held.first + 1)].fill(acknowledgeTypes.accept));
      }
      await this.clock.advance(200);
    }
  }
}

function pickOf(seed: number): Pick {
  const random = seededRandom(seed);
  return (below) => Math.floor(random.next() * below);
}

test("whatever breaks, each record is finished, by one member at a time, and then comes no more", async () => {
  let records = 0;
  for (let seed = 1; seed <= LIVES; seed++) {
    const life = new Life(seed);
    for (let step = 0; step < STEPS; step++) await life.step();
    await life.finish();
    const { fates, store } = life;
    const lost = fates.flatMap(({ isFinished, deliveries }, offset) =>
      isFinished || deliveries >= DELIVERIES_MAX ? [] : [offset],
    );
    expect({ seed, start: store.state.startOffset, lost }).toEqual({ seed, start: fates.length, lost: [] });
    records += fates.length;
  }
  expect(records).toBeGreaterThan(LIVES * 10);
});
