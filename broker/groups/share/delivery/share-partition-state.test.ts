import { describe, expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import type { AcquisitionLimits } from "./acquisition-state.ts";
import type { RecordRun } from "./record-runs-state.ts";
import { type Acknowledgement, type AcquiredRecords, SharePartitionState } from "./share-partition-state.ts";
import type { StateBatch } from "./share-state-store.ts";
import { Offered } from "../testing/offered.ts";

const LIMITS: AcquisitionLimits = {
  recordsMax: 1000,
  isStrict: false,
  stretchRecords: 1000,
  deliveriesMax: 5,
  windowMax: 10_000,
};
const LOCK_MS = 30;

/** A share partition with a clock, whose changes the test has stored or refused. */
class Walk {
  nowMs = 0;
  readonly state: SharePartitionState;
  readonly deliveriesMax: number;
  #unsettled: StateBatch[] = [];

  constructor(state = new SharePartitionState(0 as Offset), deliveriesMax = 5) {
    this.state = state;
    this.deliveriesMax = deliveriesMax;
  }

  /** Offers batches of ten records from the next offset on, up to `end`. */
  acquire(memberId: string, limits: Partial<AcquisitionLimits> = {}, end = 100): string {
    const from = this.state.nextOffset;
    const batches: [number, number][] = [];
    for (let first = from - (from % 10); first < end; first += 10) batches.push([first, first + 9]);
    return this.offer(memberId, new Offered(from, batches), limits);
  }

  offer(memberId: string, offered: Offered, limits: Partial<AcquisitionLimits> = {}): string {
    const all = { ...LIMITS, deliveriesMax: this.deliveriesMax, ...limits };
    return told(this.state.acquire({ memberId, dueMs: this.nowMs + LOCK_MS }, offered, all));
  }

  /** The error, or what is to be stored. */
  say(memberId: string, ...those: readonly [number, number, ...number[]][]): string | number {
    const acknowledgements = those.map(
      ([firstOffset, lastOffset, ...acknowledgeTypes]) =>
        ({ firstOffset, lastOffset, acknowledgeTypes }) as unknown as Acknowledgement,
    );
    const renewed = { memberId, dueMs: this.nowMs + LOCK_MS };
    const answer = this.state.acknowledge(acknowledgements, { renewed, deliveriesMax: this.deliveriesMax });
    return answer.errorCode === 0 ? this.#note(answer.changes) : answer.errorCode;
  }

  release(memberId: string): string {
    return this.#note(this.state.release(memberId, this.deliveriesMax));
  }

  timeOut(nowMs: number): string {
    this.nowMs = nowMs;
    return this.#note(this.state.timeOut(nowMs, this.deliveriesMax));
  }

  #note(changes: readonly StateBatch[]): string {
    this.#unsettled.push(...changes);
    const { startOffset, batches } = this.state.toStore(this.#unsettled);
    const words = batches.map(
      (one) => `${one.firstOffset}-${one.lastOffset}:${one.deliveryState}/${one.deliveryCount}`,
    );
    return [`from ${startOffset}`, ...words].join(" ");
  }

  settle(isStored = true): string {
    this.state.settle(this.#unsettled, { isStored, nowMs: this.nowMs, deliveriesMax: this.deliveriesMax });
    this.#unsettled = [];
    return this.shown;
  }

  get shown(): string {
    return `${this.state.start}| ${this.state.runs.map(show).join(" ")}`.trim();
  }
}

const told = (given: readonly AcquiredRecords[]): string =>
  given.map((one) => `${one.firstOffset}-${one.lastOffset}x${one.deliveryCount}`).join(" ");

const NAMES = ["available", "acquired", "acknowledged", "", "archived"];
const show = ({ first, last, state, deliveryCount, lock, next }: RecordRun): string =>
  `${first}-${last} ${lock?.memberId ?? NAMES[state]}${deliveryCount > 0 ? `x${deliveryCount}` : ""}` +
  (next === null ? "" : `>${NAMES[next]}`);

const [gap, accept, release, reject, renew] = [0, 1, 2, 3, 4] as const;

describe("records are acquired", () => {
  test("as whole batches, up to the batch that reaches the limit, and never by two members", () => {
    const walk = new Walk();
    expect(walk.acquire("a", { recordsMax: 15 })).toBe("0-19x1");
    expect(walk.acquire("b", { recordsMax: 10 })).toBe("20-29x1");
    expect(walk.shown).toBe("0| 0-19 ax1 20-29 bx1");
    expect(walk.state.acquiredCount).toBe(30);
  });

  test("in exactly the number that a strict member requests; the next member gets the rest of the batch", () => {
    const walk = new Walk();
    expect(walk.acquire("a", { recordsMax: 15, isStrict: true })).toBe("0-14x1");
    expect(walk.acquire("b", { recordsMax: 15, isStrict: true })).toBe("15-29x1");
  });

  test("in stretches that end with a batch", () => {
    expect(new Walk().acquire("a", { recordsMax: 50, stretchRecords: 15 })).toBe("0-19x1 20-39x1 40-49x1");
  });

  test("without the offsets at which the log has nothing for the group, which are archived", () => {
    const walk = new Walk();
    expect(
      walk.offer(
        "a",
        new Offered(
          0,
          [
            [5, 9],
            [12, 14],
          ],
          20,
        ),
      ),
    ).toBe("5-9x1 12-14x1");
    expect(walk.shown).toBe("5| 5-9 ax1 10-11 archived 12-14 ax1 15-19 archived");
    expect(walk.offer("b", new Offered(20, [], 30))).toBe("");
    expect(walk.state.end).toBe(30);
  });

  test("again after their release, before later records", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 30);
    expect(walk.say("a", [10, 19, release])).toBe("from 0 10-19:0/1");
    walk.settle();
    expect(walk.acquire("b", {}, 40)).toBe("10-19x2 30-39x1");
  });

  test("only within the in-flight window", () => {
    const walk = new Walk();
    expect(walk.acquire("a", { windowMax: 25 })).toBe("0-29x1");
    expect(walk.acquire("b", { windowMax: 25 })).toBe("");
  });

  test("in parts of a huge batch, because a member may acknowledge each record differently", () => {
    const walk = new Walk();
    const offer = (): string =>
      walk.offer("a", new Offered(walk.state.nextOffset, [[0, 999_999]]), { windowMax: 16_000 });
    expect([offer(), offer(), offer()]).toEqual(["0-9999x1", "10000-19999x1", ""]);
  });

  test("in smaller numbers from half the delivery limit on, and one by one on the last attempt", () => {
    const walk = new Walk();
    for (const count of [1, 2, 3]) {
      expect(walk.acquire("a", {}, 40)).toBe(`0-39x${count}`);
      walk.release("a");
      walk.settle();
    }
    expect(walk.acquire("a", {}, 60)).toBe("0-19x4");
    expect(walk.acquire("b", {}, 60)).toBe("20-29x4");
    walk.release("a");
    walk.settle();
    expect(walk.acquire("c", {}, 60)).toBe("0-0x5");
    expect(walk.acquire("c", {}, 60)).toBe("1-1x5");
    walk.release("c");
    expect(walk.settle()).toBe("2| 2-19 availablex4 20-29 bx4 30-39 availablex3");
  });

  test("by halves, even when failing records lie between accepted records", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 10);
    walk.say("a", [1, 2, accept], [4, 5, accept], [7, 8, accept]);
    const again = (): string => {
      walk.release("a");
      walk.settle();
      return walk.acquire("a", {}, 10);
    };
    expect([again(), again(), again()]).toEqual(["0-0x2 3-3x2 6-6x2 9-9x2", "0-0x3 3-3x3 6-6x3 9-9x3", "0-0x4 3-3x4"]);
  });
});

describe("acknowledgements", () => {
  test("take effect once they are stored; then the start offset advances over completed records", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 30);
    expect(walk.say("a", [0, 9, accept], [20, 29, accept])).toBe("from 10 20-29:2/1");
    expect(walk.shown).toBe("0| 0-9 ax1>acknowledged 10-19 ax1 20-29 ax1>acknowledged");
    expect(walk.settle()).toBe("10| 10-19 ax1 20-29 acknowledged");
    expect(walk.say("a", [10, 19, accept])).toBe("from 30");
    expect(walk.settle()).toBe("30|");
  });

  test("have a type for each record, or one type for all", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 10);
    const types = [accept, accept, release, reject, gap, accept];
    expect(walk.say("a", [0, 5, ...types])).toBe("from 2 2-2:0/1 3-4:4/1 5-5:2/1");
    expect(walk.settle()).toBe("2| 2-2 availablex1 3-4 archived 5-5 acknowledged 6-9 ax1");
  });

  test("are rejected entirely when the member has not acquired one of the records", () => {
    const walk = new Walk();
    walk.acquire("a", { recordsMax: 10 });
    walk.acquire("b", { recordsMax: 10 });
    expect(walk.say("a", [0, 9, accept], [10, 11, accept])).toBe(121);
    expect(walk.say("a", [20, 21, accept])).toBe(42);
    expect(walk.settle()).toBe("0| 0-9 ax1 10-19 bx1");
  });

  test("are not an error below the start offset, but are while another acknowledgement is being stored", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 20);
    walk.say("a", [0, 9, accept]);
    expect(walk.say("a", [0, 9, release])).toBe(121);
    walk.settle();
    expect(walk.say("a", [0, 9, accept])).toBe("from 10");
    expect(walk.say("a", [5, 12, accept])).toBe("from 13");
  });

  test("that could not be stored leave the records with their member while it holds the lock", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 20);
    walk.say("a", [0, 9, accept]);
    expect(walk.settle(false)).toBe("0| 0-19 ax1");
    walk.say("a", [0, 9, accept], [10, 19, reject]);
    walk.nowMs = LOCK_MS;
    expect(walk.settle(false)).toBe("0| 0-19 availablex1");
  });

  test("renew the lock, and nothing has to be stored", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 20);
    walk.nowMs = 20;
    expect(walk.say("a", [0, 9, renew])).toBe("from 0");
    expect(walk.timeOut(LOCK_MS)).toBe("from 0 10-19:0/1");
    expect(walk.state.nextDueMs).toBe(50);
  });
});

describe("records are released", () => {
  test("when their lock expires or their member leaves, and are available once that is stored", () => {
    const walk = new Walk();
    walk.acquire("a", { recordsMax: 10 });
    walk.nowMs = 10;
    walk.acquire("b", { recordsMax: 10 });
    expect(walk.timeOut(LOCK_MS)).toBe("from 0 0-9:0/1");
    expect(walk.acquire("c", {}, 20)).toBe("");
    expect(walk.say("a", [0, 9, accept])).toBe(121);
    expect(walk.release("b")).toBe("from 0 0-19:0/1");
    expect(walk.settle()).toBe("0| 0-19 availablex1");
  });

  test("even when the release cannot be stored, and even if an acknowledgement was in flight", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 20);
    walk.say("a", [0, 9, accept]);
    walk.release("a");
    expect(walk.settle(false)).toBe("0| 0-19 availablex1");
  });

  test("only below the delivery count limit: at the limit they are archived", () => {
    const walk = new Walk(new SharePartitionState(0 as Offset), 2);
    walk.acquire("a", {}, 10);
    walk.release("a");
    walk.settle();
    expect(walk.acquire("a", { skipsLastAttempts: true })).toBe("");
    expect(walk.acquire("a")).toBe("0-0x2");
    expect(walk.say("a", [0, 0, release])).toBe("from 1");
    expect(walk.settle()).toBe("1| 1-9 availablex1");
  });
});

describe("the log", () => {
  test("start offset advances, and acquired records below it are completed", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 20);
    walk.say("a", [0, 9, accept]);
    walk.state.moveStart(5 as Offset);
    expect(walk.settle()).toBe("10| 10-19 ax1");
    walk.state.moveStart(40 as Offset);
    expect(walk.shown).toBe("40|");
    expect(walk.say("a", [10, 19, accept])).toBe("from 40");
  });

  test("is truncated, and other records will reuse the offsets", () => {
    const walk = new Walk();
    walk.acquire("a", {}, 20);
    walk.state.truncate(15 as Offset);
    expect(walk.acquire("b", {}, 20)).toBe("15-19x1");
    walk.state.truncate(0 as Offset);
    expect(walk.shown).toBe("0|");
  });
});

test("a later leader loads the stored state; the other records are available again", () => {
  const batch = (firstOffset: number, lastOffset: number, deliveryState: number): StateBatch =>
    ({ firstOffset, lastOffset, deliveryState, deliveryCount: 2 }) as StateBatch;
  const stored = [batch(10, 14, 2), batch(20, 24, 0), batch(25, 29, 4)];
  const walk = new Walk(SharePartitionState.restored(10 as Offset, stored));
  expect(walk.shown).toBe("15| 15-19 available 20-24 availablex2 25-29 archived");
  expect(walk.acquire("a", {}, 40)).toBe("15-19x1 20-24x3 30-39x1");
});
