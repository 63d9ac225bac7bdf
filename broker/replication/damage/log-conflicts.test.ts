import { afterEach, describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, controllerEpoch, type LeaderEpoch, type Offset } from "#base/ids.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { MemoryStore } from "../testing/memory-store.ts";
import { TestCluster } from "../testing/test-cluster.ts";

let cluster: TestCluster;
afterEach(() => expect(cluster.failures).toEqual([]));

const ALL = ["0:a@1", "1:b@1", "2:c@1"];
const verdicts = (): string[] =>
  cluster.said.flatMap(({ message }) => (message.type === "conflictChecked" ? [message.verdict] : []));
const setCheckpoint = (id: number, highWatermark: number) =>
  (cluster.stores.get(id) as MemoryStore).highWatermarks.set("orders-0", highWatermark);

/** Three records are committed on three replicas. */
async function committed(): Promise<void> {
  cluster = new TestCluster([1, 2, 3], { minIsr: 1 });
  await cluster.start();
  await cluster.clock.advance(50);
  for (const text of ["a", "b", "c"]) cluster.produce(1, text);
  await cluster.clock.advance(300);
}

/** Broker 1 restarts with only the first `logEnd` records, and leads again. */
async function leadsWithShortLog(isr: number[], logEnd = 1): Promise<void> {
  await cluster.kill(1, { logEnd });
  await cluster.elect(-1, []);
  cluster.row = { ...cluster.row, elr: isr as BrokerId[] };
  await cluster.startBroker(1);
  await cluster.commit({ leader: 1 as BrokerId, leaderEpoch: 3 as LeaderEpoch, isr: isr as BrokerId[], elr: [] });
}

/** Broker 1 is killed with a record that no other replica has. */
async function diesWithUncommitted(): Promise<void> {
  cluster.separate(1, 2);
  cluster.separate(1, 3);
  cluster.produce(1, "uncommitted");
  await cluster.clock.advance(50);
  await cluster.kill(1);
  cluster.join(1, 2);
  cluster.join(1, 3);
}

describe("a leader that has lost committed records", () => {
  test.each([1, 0])("and has %i left resigns, and no follower truncates", async (logEnd) => {
    await committed();
    await leadsWithShortLog([1, 2, 3], logEnd);
    const produced = cluster.produce(1, "new");
    await cluster.clock.advance(500);
    expect(verdicts()).toEqual(["resigned"]);
    expect(produced.errorCode).toBe(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    await cluster.elect(2, [2]);
    await cluster.clock.advance(500);
    for (const id of [1, 2, 3]) expect(cluster.log(id).content).toEqual(ALL);
  });

  test("reports no log end before its in-sync followers have compared their logs", async () => {
    await committed();
    for (const id of [2, 3]) await cluster.kill(id);
    await leadsWithShortLog([1, 2, 3]);
    const read = await cluster.replica(1).read(3 as Offset, { maxBytes: 1000, upTo: "highWatermark" });
    expect(read).toMatchObject({ kind: "refused", errorCode: kafkaErrors.OFFSET_NOT_AVAILABLE });
    expect(cluster.replica(1).isReadyAsLeader).toBe(false);
  });

  test.each(["elr", "lost"])("lets no consumer reset its offset while a replica in %s is away", async (list) => {
    await committed();
    for (const id of [2, 3]) await cluster.kill(id);
    await leadsWithShortLog([1]);
    await cluster.commit({ [list]: [2] });
    const read = await cluster.replica(1).read(3 as Offset, { maxBytes: 1000, upTo: "highWatermark" });
    expect(read).toMatchObject({ kind: "refused", errorCode: kafkaErrors.OFFSET_NOT_AVAILABLE });
  });

  test.each([
    ["elr", "is fenced", () => Promise.resolve(cluster.fence(2, true))],
    ["lost", "has had the lag time", () => cluster.clock.advance(cluster.lagTimeMsMax)],
  ])("admits no out-of-sync follower before an uncompared replica in %s %s", async (list, _, giveUp) => {
    await committed();
    cluster.separate(1, 2);
    await cluster.kill(3, { logEnd: 1 });
    await leadsWithShortLog([1]);
    await cluster.commit({ [list]: [2] });
    await cluster.startBroker(3);
    await cluster.clock.advance(1000);
    expect(cluster.proposals()).toEqual([]);
    await giveUp();
    await cluster.clock.advance(1000);
    expect(cluster.proposals()[0]?.isr.map(({ broker }) => broker)).toEqual([1, 3]);
  });

  test("admits no out-of-sync follower before an in-sync follower has compared its log", async () => {
    await committed();
    cluster.separate(1, 2);
    await cluster.kill(3, { logEnd: 1 });
    await leadsWithShortLog([1, 2]);
    await cluster.startBroker(3);
    await cluster.clock.advance(1000);
    expect(cluster.proposals()).toEqual([]);
  });

  test("admits no out-of-sync follower in its next epoch either, after it has appended records", async () => {
    await committed();
    cluster.separate(1, 2);
    await cluster.kill(3, { logEnd: 1 });
    await leadsWithShortLog([1, 2]);
    cluster.produce(1, "later");
    await cluster.commit({ leader: -1 as BrokerId, leaderEpoch: 4 as LeaderEpoch, isr: [], elr: [1, 2] as BrokerId[] });
    await cluster.commit({ leader: 1 as BrokerId, leaderEpoch: 5 as LeaderEpoch, isr: [1, 2] as BrokerId[], elr: [] });
    await cluster.startBroker(3);
    await cluster.clock.advance(1000);
    expect(cluster.proposals()).toEqual([]);
  });

  test("makes a producer retry whose previous batch it may have lost", async () => {
    await committed();
    for (const id of [2, 3]) await cluster.kill(id);
    await leadsWithShortLog([1, 2, 3]);
    cluster.log(1).producers.check = () => ({ kind: "refused", errorCode: kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER });
    const batch = buildBatch([{ key: null, value: "d", timestamp: 0 }], {
      producer: { id: 1, epoch: 0, baseSequence: 3 },
    });
    const result = cluster.replica(1).writes.append(batch, { acks: -1, nowMs: 0 });
    expect(result).toMatchObject({ errorCode: kafkaErrors.NOT_LEADER_OR_FOLLOWER });
  });

  test("still doubts its log end in its next epoch if no follower has compared its log", async () => {
    await committed();
    for (const id of [2, 3]) await cluster.kill(id);
    await leadsWithShortLog([1, 2, 3]);
    await cluster.commit({ leaderEpoch: 4 as LeaderEpoch });
    expect(cluster.replica(1).leadership).toMatchObject({ epoch: 4, mayBeShort: true, mayResign: true });
  });

  test("resigns although the follower does not know that they are committed", async () => {
    await committed();
    for (const id of [2, 3]) await cluster.kill(id);
    setCheckpoint(2, 0);
    await leadsWithShortLog([1, 2]);
    await cluster.startBroker(2);
    await cluster.clock.advance(500);
    expect(cluster.replica(2).highWatermark).toBe(0);
    expect([verdicts(), cluster.log(2).content]).toEqual([["resigned"], ALL]);
  });

  test.each([
    ["in the ELR", [2]],
    ["that is out of sync", []],
  ])("resigns for a follower %s if the records are older than a lossy election", async (_, elr) => {
    await committed();
    for (const id of [2, 3]) await cluster.kill(id);
    setCheckpoint(2, 0);
    await leadsWithShortLog([1]);
    await cluster.commit({ elr: elr as BrokerId[], lossyEpoch: 2 as LeaderEpoch });
    await cluster.startBroker(2);
    await cluster.clock.advance(500);
    expect([verdicts(), cluster.log(2).content]).toEqual([["resigned"], ALL]);
  });

  test.each([
    ["none", 1],
    ["possible", 0],
  ] as const)(
    "and has deleted its log: while the loss check is %s, a late follower sends %i loss reports",
    async (result, count) => {
      await committed();
      for (const id of [2, 3]) await cluster.kill(id);
      setCheckpoint(2, 3);
      await leadsWithShortLog([1]);
      const lossyEpoch = 2 as LeaderEpoch;
      await cluster.commit({
        lossyEpoch,
        lossCheck: { leaderEpoch: lossyEpoch, result, controllerEpoch: controllerEpoch(1) },
      });
      cluster.replica(1).deleteRecords(1 as Offset, { timeoutMs: 1000 }, () => undefined);
      await cluster.clock.advance(50);
      cluster.log(1).removeBelow(1);
      await cluster.startBroker(2);
      await cluster.clock.advance(3000);
      const reports = cluster.said.filter(({ message }) => message.type === "committedRecordsLost");
      expect([verdicts(), cluster.log(2).logEnd, reports.length]).toEqual([[], 1, count]);
    },
  );

  test("names the replicas that have followed it when it resigns", async () => {
    await committed();
    await cluster.kill(2);
    await cluster.kill(3, { logEnd: 1 });
    await leadsWithShortLog([1, 2]);
    for (const id of [3, 2]) {
      await cluster.startBroker(id);
      await cluster.clock.advance(500);
    }
    const checked = cluster.said.find(({ message }) => message.type === "conflictChecked");
    expect(checked?.message).toMatchObject({ verdict: "resigned", followers: [3] });
  });

  test("does not resign for a follower that has the records only in memory", async () => {
    await committed();
    cluster.log(2).isStalled = true;
    cluster.produce(1, "unwritten");
    await cluster.clock.advance(50);
    await cluster.kill(3);
    await leadsWithShortLog([1, 2]);
    await cluster.clock.advance(500);
    expect([verdicts(), cluster.log(2).logEnd]).toEqual([[], 4]);
    cluster.log(2).write();
    await cluster.clock.advance(2000);
    expect(verdicts()).toEqual(["resigned"]);
  });

  test("keeps the records that it has committed since", async () => {
    await committed();
    cluster.separate(1, 2);
    await cluster.kill(3);
    await leadsWithShortLog([1]);
    cluster.produce(1, "new");
    await cluster.clock.advance(50);
    cluster.join(1, 2);
    await cluster.clock.advance(1000);
    expect([verdicts(), cluster.log(2).content]).toEqual([["superseded"], ["0:a@1", "1:new@3"]]);
  });

  test("keeps the records of an earlier leader epoch that its high watermark has not reached yet", async () => {
    await committed();
    cluster.separate(1, 2);
    await cluster.kill(3);
    await leadsWithShortLog([1]);
    cluster.produce(1, "new");
    await cluster.clock.advance(50);
    await cluster.kill(1);
    setCheckpoint(1, 0);
    await cluster.elect(1, [1, 3]);
    await cluster.startBroker(1);
    cluster.join(1, 2);
    await cluster.clock.advance(1000);
    expect(cluster.replica(1).highWatermark).toBe(0);
    expect([verdicts(), cluster.log(2).content]).toEqual([["superseded"], ["0:a@1", "1:new@3"]]);
  });

  test("resigns only after the follower has hidden the records that were deleted", async () => {
    await committed();
    cluster.separate(1, 2);
    await cluster.kill(3);
    await leadsWithShortLog([1], 2);
    cluster.replica(1).deleteRecords(1 as Offset, { timeoutMs: 1000 }, () => undefined);
    await cluster.clock.advance(50);
    cluster.join(1, 2);
    await cluster.clock.advance(1000);
    expect([verdicts(), cluster.log(2).logStart, cluster.log(2).logEnd]).toEqual([["resigned"], 1, 3]);
  });

  test("repeats its resignation to the next controller", async () => {
    await committed();
    await leadsWithShortLog([1, 2, 3]);
    await cluster.clock.advance(500);
    cluster.manager(1).onSession();
    expect([verdicts(), cluster.replica(1).role]).toEqual([["resigned", "resigned"], "offline"]);
  });
});

describe("a restarted leader", () => {
  function produceWithAcks1(): { errorCode: number | null } {
    const outcome: { errorCode: number | null } = { errorCode: null };
    const appended = cluster.append(1, "new");
    if (appended.kind !== "appended") throw new Error("the leader rejected the record");
    cluster
      .replica(1)
      .writes.whenWritten(appended.lastOffset, { timeoutMs: 30_000 }, (code) => (outcome.errorCode = code));
    return outcome;
  }

  test.each([
    ["a longer log", 2, kafkaErrors.NOT_LEADER_OR_FOLLOWER],
    ["the same log", 3, kafkaErrors.NONE],
  ])("responds to acks=1 only after it has compared an in-sync follower with %s", async (_, logEnd, errorCode) => {
    await committed();
    cluster.separate(1, 2);
    await cluster.kill(3);
    await leadsWithShortLog([1, 2], logEnd);
    const produced = produceWithAcks1();
    await cluster.clock.advance(50);
    expect(produced.errorCode).toBeNull();
    cluster.join(1, 2);
    await cluster.clock.advance(1000);
    expect(produced.errorCode).toBe(errorCode);
  });
});

describe("a healthy leader", () => {
  test("has uncommitted records truncated without the controller", async () => {
    await committed();
    await diesWithUncommitted();
    await cluster.elect(2, [2, 3]);
    await cluster.startBroker(1);
    await cluster.clock.advance(50);
    expect(cluster.log(1).content).toEqual(ALL);
    expect(cluster.said.filter(({ message }) => message.type === "logConflict")).toEqual([]);
  });

  test("is not deposed by a follower whose high watermark is wrong", async () => {
    await committed();
    await diesWithUncommitted();
    setCheckpoint(1, 4);
    await cluster.elect(2, [2, 3]);
    await cluster.startBroker(1);
    await cluster.clock.advance(1000);
    expect([verdicts(), cluster.replica(2).role, cluster.log(1).content]).toEqual([["neverCommitted"], "leader", ALL]);
  });

  test("removes a follower from the ISR at once that has lost committed records of an earlier epoch", async () => {
    await committed();
    await cluster.kill(3, { logEnd: 1 });
    await cluster.elect(2, [1, 2, 3]);
    await cluster.startBroker(3);
    await cluster.clock.advance(50);
    expect(cluster.proposals()[0]?.isr.map(({ broker }) => broker)).toEqual([1, 2]);
  });
});
