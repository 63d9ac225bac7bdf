import { afterEach, describe, expect, test } from "@jest/globals";
import { type Offset, offset } from "#base/ids.ts";
import { defaultLogConfig } from "../storage/log-config.ts";
import { committedOf, shownOf } from "../storage/testing/committed-reader.ts";
import { batchOf, endOf, seededRandom } from "../storage/testing/log-fixture.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import { sampleCount } from "#testing/sample.ts";
import type { AppendResult, ReadResult, VerificationGuard } from "./replica-answers.ts";
import { DiskStore } from "./testing/disk-store.ts";
import { TestCluster } from "./testing/test-cluster.ts";
import { TransactingCluster } from "./testing/transacting-cluster.ts";

let cluster: TestCluster;
afterEach(() => expect(cluster.failures).toEqual([]));

async function started(replicas = [1]): Promise<void> {
  cluster = new TestCluster(replicas, { minIsr: 1, newStore: (clock) => new DiskStore(clock) });
  cluster.config = { ...defaultLogConfig, segmentBytes: 600, indexIntervalBytes: 150 };
  await cluster.start();
  await cluster.clock.advance(50);
}

interface Sent {
  readonly id?: number;
  readonly epoch?: number;
  readonly at: number;
  readonly guard?: VerificationGuard;
  readonly isTransactional?: boolean;
}

/** Appends one record of a producer at the leader, `at` its sequence. */
function append(value: string, { id = 7, epoch = 0, at, guard, isTransactional = true }: Sent): AppendResult {
  const batch = batchOf([value], { producer: { id, epoch, baseSequence: at }, isTransactional });
  return cluster.replica(cluster.row.leader).writes.append(batch, { acks: -1, nowMs: 0, guard });
}

function guardOf(result: AppendResult): VerificationGuard {
  if (result.kind !== "unverified") throw new Error(`the batch is ${result.kind}`);
  return result.guard;
}

/** As `append`, where the coordinator always agrees. */
function write(value: string, sent: Sent): void {
  const first = append(value, sent);
  const result = first.kind === "unverified" ? append(value, { ...sent, guard: first.guard }) : first;
  expect(result.kind).toBe("appended");
}

function end(change: Partial<TransactionEnd> & { version?: number } = {}): AppendResult {
  const { version = 1, ...given } = change;
  const marker = { producerId: 7, producerEpoch: 0, coordinatorEpoch: 3, isCommit: true, ...given };
  return cluster.replica(cluster.row.leader).writes.appendEnd(marker, { nowMs: 0, transactionVersion: version });
}

const refused = (errorCode: number): AppendResult => ({ kind: "refused", errorCode });
const stableEnds = (): number[] => [...cluster.managers.keys()].map((id) => cluster.replica(id).lastStableOffset);

describe("the first batch of a transaction", () => {
  test("needs the guard that stands for the coordinator's answer, and opens it for the others", async () => {
    await started();
    const guard = guardOf(append("a", { at: 0 }));
    expect(cluster.replica(1).log.logEnd).toBe(0);
    expect(append("a", { at: 0, guard })).toMatchObject({ kind: "appended", baseOffset: 0 });
    expect(append("b", { at: 1 })).toMatchObject({ kind: "appended", baseOffset: 1 });
    expect(append("a", { at: 0 })).toMatchObject({ kind: "duplicate", baseOffset: 0 });
    end();
    expect(append("c", { at: 2, guard })).toEqual(refused(48));
    expect(append("c", { at: 2 }).kind).toBe("unverified");
  });

  test("does not reopen a transaction that ended during the request to the coordinator", async () => {
    await started();
    const guard = guardOf(append("late", { at: 0 }));
    expect(end({ isCommit: false }).kind).toBe("appended");
    expect(append("late", { at: 0, guard })).toEqual(refused(48));
    expect(cluster.replica(1).log.logEnd).toBe(1);
  });

  test("may follow the marker of the last transaction, whose epoch was another", async () => {
    await started();
    write("a", { at: 0 });
    const guard = guardOf(append("b", { at: 0, epoch: 1 }));
    expect(end({ producerEpoch: 1, version: 2 }).kind).toBe("appended");
    expect(append("b", { at: 0, epoch: 1, guard }).kind).toBe("appended");
  });

  test("is not one that was sent after another", async () => {
    await started();
    const guard = guardOf(append("a", { at: 0 }));
    expect(guardOf(append("b", { at: 1 }))).toBe(guard);
    expect(append("b", { at: 1, guard })).toEqual(refused(45));
    expect(append("a", { at: 0, guard }).kind).toBe("appended");
    expect(append("b", { at: 1, guard }).kind).toBe("appended");
  });

  test("is sent again when the broker is re-elected, which discards the guard", async () => {
    await started();
    const guard = guardOf(append("a", { at: 0 }));
    await cluster.elect(1, [1]);
    await cluster.clock.advance(50);
    expect(append("a", { at: 0, guard })).toEqual(refused(6));
    write("a", { at: 0 });
  });

  test("of an unknown producer starts at sequence 0 in transaction version 2", async () => {
    await started();
    const batch = batchOf(["a"], { producer: { id: 7, epoch: 0, baseSequence: 4 }, isTransactional: true });
    const of = (transactionVersion: number) => ({ acks: -1, nowMs: 0, transactionVersion }) as const;
    expect(cluster.replica(1).writes.append(batch, of(2))).toEqual(refused(45));
    expect(cluster.replica(1).writes.append(batch, of(1)).kind).toBe("unverified");
  });
});

describe("the end of a transaction", () => {
  test("may come again, and is refused from an older coordinator or for an older epoch", async () => {
    await started();
    write("a", { at: 0, epoch: 5 });
    expect(end({ producerEpoch: 4 })).toEqual(refused(47));
    expect(end({ producerEpoch: 5 }).kind).toBe("appended");
    expect(end({ producerEpoch: 5 }).kind).toBe("appended");
    expect(end({ producerEpoch: 5, coordinatorEpoch: 2 })).toEqual(refused(52));
    expect(end({ producerEpoch: 5, coordinatorEpoch: 4 }).kind).toBe("appended");
  });

  test("does not end the next one, when each has an epoch of its own", async () => {
    await started();
    write("a", { at: 0 });
    expect(end({ producerEpoch: 1, version: 2 }).kind).toBe("appended");
    expect(end({ producerEpoch: 1, version: 2 }).kind).toBe("appended");
    write("b", { at: 0, epoch: 1 });
    expect(end({ producerEpoch: 1, version: 2 })).toEqual(refused(47));
    expect(end({ producerEpoch: 2, version: 2 }).kind).toBe("appended");
  });

  test("is for the leader, with enough replicas in sync", async () => {
    await started([1, 2]);
    await cluster.commit({ isr: [1] as never, minIsr: 2 });
    expect(end()).toEqual(refused(19));
    const marker = { producerId: 7, producerEpoch: 0, coordinatorEpoch: 3, isCommit: true };
    expect(cluster.replica(2).writes.appendEnd(marker, { nowMs: 0, transactionVersion: 1 })).toEqual(refused(6));
  });
});

describe("the last stable offset", () => {
  test("stands at the oldest open transaction until its marker is committed, on followers too", async () => {
    await started([1, 2]);
    write("plain", { id: 1, at: 0, isTransactional: false });
    write("a", { at: 0 });
    write("b", { id: 8, at: 0 });
    await cluster.clock.advance(50);
    expect(stableEnds()).toEqual([1, 1]);
    end({ producerId: 8 });
    await cluster.clock.advance(50);
    expect(stableEnds()).toEqual([1, 1]);
    cluster.separate(1, 2);
    end();
    await cluster.clock.advance(50);
    expect([cluster.replica(1).highWatermark, ...stableEnds()]).toEqual([4, 1, 1]);
    cluster.join(1, 2);
    await cluster.clock.advance(500);
    expect([cluster.replica(1).highWatermark, ...stableEnds()]).toEqual([5, 5, 5]);
  });

  test("is never below the log start, though records of an open transaction were deleted", async () => {
    await started([1, 2]);
    for (let at = 0; at < 5; at++) write("a", { at });
    await cluster.clock.advance(50);
    cluster.replica(1).deleteRecords(offset(3), { timeoutMs: 1000 }, () => undefined);
    await cluster.clock.advance(50);
    expect(stableEnds()).toEqual([3, 3]);
    end();
    await cluster.clock.advance(50);
    expect(stableEnds()).toEqual([6, 6]);
  });

  test("is the same at the next leader, which ends what is open", async () => {
    await started([1, 2]);
    write("a", { at: 0 });
    write("plain", { id: 1, at: 0, isTransactional: false });
    await cluster.clock.advance(50);
    await cluster.kill(1);
    await cluster.elect(2, [2]);
    await cluster.clock.advance(50);
    expect(stableEnds()).toEqual([0]);
    expect(append("b", { at: 1 })).toMatchObject({ kind: "appended", baseOffset: 2 });
    end({ isCommit: false });
    await cluster.clock.advance(50);
    expect(stableEnds()).toEqual([4]);
  });

  test("goes back where a marker is cut off that the new leader has not", async () => {
    await started([1, 2]);
    write("a", { at: 0 });
    await cluster.clock.advance(50);
    cluster.separate(1, 2);
    end({ isCommit: false });
    await cluster.clock.advance(5);
    expect(cluster.replica(1).log.logEnd).toBe(2);
    await cluster.elect(2, [2]);
    cluster.join(1, 2);
    await cluster.clock.advance(500);
    expect(cluster.replica(1).log.logEnd).toBe(1);
    expect(stableEnds()).toEqual([0, 0]);
    end({ isCommit: true });
    await cluster.clock.advance(500);
    expect(stableEnds()).toEqual([2, 2]);
    expect(await shown(1, { from: 0, maxBytes: 1000 })).toEqual(["0:a"]);
  });
});

type Records = ReadResult & { kind: "records" };

async function readStable(id: number, from: Offset, maxBytes: number): Promise<Records> {
  const result = await cluster.replica(id).read(from, { maxBytes, upTo: "stable", ofFollower: true });
  if (result.kind === "refused") throw new Error(`reading from ${from} is refused with ${result.errorCode}`);
  return result;
}

/** What a consumer with read committed is shown that begins at `from`. */
async function shown(id: number, { from, maxBytes }: { from: number; maxBytes: number }): Promise<string[]> {
  const all: string[] = [];
  for (let at = offset(from); at < cluster.replica(id).lastStableOffset;) {
    const { chunks, aborted } = await readStable(id, at, maxBytes);
    all.push(...shownOf(chunks, aborted).filter((one) => Number.parseInt(one, 10) >= from));
    at = endOf(chunks.at(-1)!);
  }
  return all;
}

describe("a consumer of committed records", () => {
  /** Transactions of three producers, one inside the other, over several segments. */
  async function busy(): Promise<void> {
    const sequences = [0, 0, 0];
    for (let turn = 0; turn < 40; turn++) {
      const id = turn % 3;
      if (turn % 5 === 4) end({ producerId: id, isCommit: turn % 2 === 0 });
      else write(`v${turn}`, { id, at: sequences[id]!++ });
      if (turn % 7 === 6) write(`plain${turn}`, { id: 9, at: (turn - 6) / 7, isTransactional: false });
    }
    for (const id of [0, 1]) end({ producerId: id, isCommit: false });
    await cluster.clock.advance(100);
  }

  test.each(["in memory", "on disk"])(
    "sees the same from every offset, however small its fetches, %s",
    async (where) => {
      await started([1, 2]);
      await busy();
      const { log, lastStableOffset } = cluster.replica(1);
      if (where === "on disk") log.setTailBytesMax(0);
      const views: Uint8Array[] = [];
      for (let at = offset(0); at < log.logEnd; at = endOf(views.at(-1)!)) {
        views.push(...(await log.read(at, { endOffset: log.logEnd, maxBytes: 1000 })));
      }
      const committed = committedOf(views).filter((one) => Number.parseInt(one, 10) < lastStableOffset);
      expect(committed.length).toBeGreaterThan(8);
      expect(log.segmentCount).toBeGreaterThan(3);
      for (const id of [1, 2]) {
        for (let from = 0; from < lastStableOffset; from++) {
          const expected = committed.filter((one) => Number.parseInt(one, 10) >= from);
          for (const maxBytes of [1, 300, 100_000]) expect(await shown(id, { from, maxBytes })).toEqual(expected);
        }
      }
    },
  );

  test("is answered at once from memory, and told of the aborted transactions in the answer alone", async () => {
    await started();
    write("a", { at: 0 });
    write("b", { id: 8, at: 0 });
    end({ isCommit: false });
    write("c", { id: 8, at: 1 });
    end({ producerId: 8, isCommit: false });
    await cluster.clock.advance(50);
    const read = (from: number, maxBytes: number): Records =>
      cluster.replica(1).read(offset(from), { maxBytes, upTo: "stable" }) as Records;
    const [seven, eight] = [
      { producerId: 7, firstOffset: 0 },
      { producerId: 8, firstOffset: 1 },
    ];
    expect(read(0, 10_000)).toMatchObject({ lastStableOffset: 5, aborted: [seven, eight] });
    expect(read(0, 1).aborted).toMatchObject([seven]);
    expect(read(2, 1).aborted).toMatchObject([seven, eight]);
    expect(read(3, 1).aborted).toMatchObject([eight]);
    expect(read(5, 1)).toMatchObject({ chunks: [], aborted: [] });
  });

  test("reads no further than the last stable offset, others do", async () => {
    await started();
    write("plain", { id: 1, at: 0, isTransactional: false });
    write("a", { at: 0 });
    await cluster.clock.advance(50);
    expect(await shown(1, { from: 0, maxBytes: 1000 })).toEqual(["0:plain"]);
    expect((await readStable(1, offset(1), 1000)).chunks).toEqual([]);
    const all = await cluster.replica(1).read(offset(1), { maxBytes: 1000, upTo: "highWatermark" });
    expect(all).toMatchObject({ kind: "records", aborted: [], highWatermark: 2, lastStableOffset: 1 });
    expect((all as Records).chunks).toHaveLength(1);
  });
});

test("a replica that copies the log from its start knows the same of transactions", async () => {
  await started([1, 2]);
  await cluster.kill(2);
  await cluster.commit({ isr: [1] as never });
  write("a", { at: 0 });
  write("b", { id: 8, at: 0 });
  end({ isCommit: false });
  await cluster.clock.advance(50);
  await cluster.startBroker(2);
  await cluster.clock.advance(500);
  const describe = (id: number) => [...cluster.replica(id).log.producers.describe()];
  expect(describe(2)).toEqual(describe(1));
  expect(stableEnds()).toEqual([1, 1]);
});

test("guards of transactions that never began are forgotten with their producers", async () => {
  await started();
  const guard = guardOf(append("a", { at: 0 }));
  await cluster.applyRetention(1, { nowMs: 86_400_000, producerIdExpirationMs: 86_400_000 });
  expect(append("a", { at: 0, guard })).toEqual(refused(48));
});

test("whoever compacts, dies and leads: consumers of committed records find the same everywhere", async () => {
  let compactions = 0;
  for (let seed = 1; seed <= sampleCount(25); seed++) {
    const life = new TransactingCluster(seededRandom(seed));
    cluster = life.cluster;
    await life.live(250).catch((error: unknown) => {
      throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
    });
    expect(cluster.failures).toEqual([]);
    compactions += life.compactions;
  }
  expect(compactions).toBeGreaterThan(sampleCount(50));
});
