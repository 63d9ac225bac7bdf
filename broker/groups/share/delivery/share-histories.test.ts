import { expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import { seededRandom } from "../../../storage/testing/log-fixture.ts";
import { hasEnded, recordStates } from "./record-runs-state.ts";
import { acknowledgeTypes, SharePartitionState } from "./share-partition-state.ts";
import type { StateBatch } from "./share-state-store.ts";
import { Offered } from "../testing/offered.ts";

const { available, acquired, acknowledged, archived } = recordStates;

/** One record, as a reader of the protocol would keep it. */
interface Fate {
  state: number;
  count: number;
  member: string;
  dueMs: number;
  next: number | null;
}

const DELIVERIES_MAX = 4;
const LOCK_MS = 50;
const HISTORIES = 40;
const STEPS = 60;

class History {
  readonly state = new SharePartitionState(0 as Offset);
  readonly fates = new Map<number, Fate>();
  readonly pick: (below: number) => number;
  start = 0;
  nowMs = 0;
  changes: StateBatch[] = [];

  constructor(seed: number) {
    this.pick = pickOf(seed);
  }

  step(): void {
    const steps = [this.acquire, this.acquire, this.acknowledge, this.acknowledge, this.settle, this.settle];
    const rare = [this.release, this.timeOut, this.moveStart];
    (this.pick(5) === 0 ? rare[this.pick(rare.length)]! : steps[this.pick(steps.length)]!).call(this);
    this.nowMs += this.pick(10);
  }

  acquire(): void {
    const from = this.state.nextOffset;
    const batches: [number, number][] = [];
    let at = from - this.pick(3);
    for (let count = this.pick(4); count >= 0; count--) {
      const first = Math.max(0, at + (this.pick(4) === 0 ? this.pick(3) : 0));
      batches.push([first, first + this.pick(6)]);
      at = batches.at(-1)![1] + 1;
    }
    const member = `m${this.pick(3)}`;
    const lock = { memberId: member, dueMs: this.nowMs + LOCK_MS };
    const offered = new Offered(from, batches);
    const limits = { stretchRecords: 5, deliveriesMax: DELIVERIES_MAX, windowMax: 200 };
    const [recordsMax, isStrict] = [1 + this.pick(12), this.pick(2) === 0];
    const given = this.state.acquire(lock, offered, { recordsMax, isStrict, ...limits });
    const isOffered = (offset: number): boolean =>
      offset >= from && batches.some(([first, last]) => offset >= first && offset <= last);
    let total = 0;
    for (const { firstOffset, lastOffset, deliveryCount } of given) {
      for (let offset: number = firstOffset; offset <= lastOffset; offset++) {
        const fate = this.fates.get(offset) ?? { state: available, count: 0, member: "", dueMs: 0, next: null };
        const isRight = isOffered(offset) && fate.state === available && fate.count + 1 === deliveryCount;
        if (!isRight) throw new Error(`${offset} was handed out for delivery ${deliveryCount}`);
        this.fates.set(offset, { state: acquired, count: deliveryCount, member, dueMs: lock.dueMs, next: null });
        total++;
      }
    }
    if (isStrict && total > recordsMax) throw new Error(`${total} records for ${recordsMax}`);
    // What the log does not have has ended, where the hand-out went past it.
    for (let offset: number = from; offset < this.state.end; offset++) {
      const fate = this.fates.get(offset);
      const isLeftOut = !isOffered(offset) && offset < offered.end && (fate?.state ?? available) === available;
      if (isLeftOut && this.#isArchived(offset)) this.fates.set(offset, ended(archived));
    }
  }

  #isArchived(offset: number): boolean {
    if (offset < this.state.start) return true;
    return this.state.runs.some(({ first, last, state }) => first <= offset && offset <= last && state === archived);
  }

  acknowledge(): void {
    const member = `m${this.pick(3)}`;
    const firstOffset = this.start + this.pick(Math.max(1, this.state.end - this.start));
    const lastOffset = Math.min(firstOffset + this.pick(8), Math.max(firstOffset, this.state.end - 1));
    const count = lastOffset - firstOffset + 1;
    const types = Array.from({ length: this.pick(2) === 0 ? 1 : count }, () => this.pick(5));
    const renewed = { memberId: member, dueMs: this.nowMs + LOCK_MS };
    const one = { firstOffset: firstOffset as Offset, lastOffset: lastOffset as Offset, acknowledgeTypes: types };
    const answer = this.state.acknowledge([one], { renewed, deliveriesMax: DELIVERIES_MAX });
    const asked = Array.from({ length: count }, (_, at) => this.fates.get(firstOffset + at));
    const mayAll =
      firstOffset < this.state.end &&
      asked.every((fate) => fate?.state === acquired && fate.member === member && fate.next === null);
    if ((answer.errorCode === 0) !== mayAll) throw new Error(`${member}: ${answer.errorCode} for ${firstOffset}`);
    if (!mayAll) return;
    this.changes.push(...answer.changes);
    for (const [at, fate] of asked.entries()) {
      const type = types.length === 1 ? types[0]! : types[at]!;
      if (type === acknowledgeTypes.renew) fate!.dueMs = renewed.dueMs;
      else if (type === acknowledgeTypes.accept) fate!.next = acknowledged;
      else fate!.next = type === acknowledgeTypes.release ? returned(fate!) : archived;
    }
  }

  release(): void {
    const member = `m${this.pick(3)}`;
    this.changes.push(...this.state.release(member, DELIVERIES_MAX));
    this.#letGo((fate) => fate.member === member);
  }

  timeOut(): void {
    this.changes.push(...this.state.timeOut(this.nowMs, DELIVERIES_MAX));
    this.#letGo((fate) => fate.dueMs <= this.nowMs);
  }

  #letGo(isOver: (fate: Fate) => boolean): void {
    for (const fate of this.fates.values()) {
      if (fate.state !== acquired || !isOver(fate)) continue;
      fate.next ??= returned(fate);
      fate.dueMs = -1;
    }
  }

  settle(): void {
    const isStored = this.pick(4) > 0;
    this.state.settle(this.changes, { isStored, nowMs: this.nowMs, deliveriesMax: DELIVERIES_MAX });
    this.changes = [];
    for (const fate of this.fates.values()) {
      if (fate.next === null) continue;
      if (isStored || fate.dueMs <= this.nowMs) {
        fate.state = isStored ? fate.next : returned(fate);
        fate.member = "";
      }
      fate.next = null;
    }
  }

  moveStart(): void {
    const to = this.start + this.pick(5);
    this.state.moveStart(to as Offset);
    for (let offset = this.start; offset < to; offset++) this.fates.set(offset, ended(archived));
  }

  /** The window as the state has it, and as the fates of its records say. */
  get shown(): { seen: string; expected: string } {
    while (hasEnded((this.fates.get(this.start)?.state ?? available) as never)) this.start++;
    const seen = [`${this.state.start} to ${this.state.end}`];
    let offset = this.start;
    const expected: string[] = [];
    for (const run of this.state.runs) {
      const { state, next, lock } = run;
      const text = `${hasEnded(state) ? "ended" : `${state} x${run.deliveryCount}`} ${next} ${lock?.memberId ?? ""}`;
      for (let at: number = run.first; at <= run.last; at++) {
        seen.push(`${at} ${text}`);
        const fate = this.fates.get(offset) ?? ended(available);
        const word = hasEnded(fate.state as never) ? "ended" : `${fate.state} x${fate.count}`;
        expected.push(`${offset++} ${word} ${fate.next} ${fate.member}`);
      }
    }
    expected.unshift(`${this.start} to ${offset}`);
    return { seen: seen.join("\n"), expected: expected.join("\n") };
  }
}

const ended = (state: number): Fate => ({ state, count: 0, member: "", dueMs: 0, next: null });
const returned = (fate: Fate): number => (fate.count >= DELIVERIES_MAX ? archived : available);

function pickOf(seed: number): (below: number) => number {
  const random = seededRandom(seed);
  return (below) => Math.floor(random.next() * below);
}

test("random histories end as if each record had been kept by itself", () => {
  let settled = 0;
  for (let seed = 1; seed <= HISTORIES; seed++) {
    const history = new History(seed);
    for (let step = 0; step < STEPS; step++) {
      history.step();
      const { seen, expected } = history.shown;
      if (seen !== expected) expect(`seed ${seed}, step ${step}\n${seen}`).toBe(expected);
    }
    settled += history.start;
  }
  expect(settled).toBeGreaterThan(HISTORIES);
});
