import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { type BrokerId, leaderEpoch, type Offset, offset } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import type { FakeClock } from "#base/testing/fake-clock.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Disk } from "#ports/disk.ts";
import type { StoredName } from "../replication/log-store.ts";
import { DiskStore } from "../replication/testing/disk-store.ts";
import { TestCluster } from "../replication/testing/test-cluster.ts";
import { batchOf, FOLDER, valuesOf } from "../storage/testing/log-fixture.ts";
import { Scheduler } from "../tasks/scheduler.ts";
import { segmentName } from "./copy-files.ts";
import type { Cursor } from "./copy-reader.ts";
import { SetAsideRecords } from "./set-aside-records.ts";
import { askingLog } from "./testing/leader-responses.ts";

let cluster: TestCluster;

const keeperOn = (disk: Disk, clock: FakeClock): SetAsideRecords =>
  new SetAsideRecords({
    disk,
    clock,
    logger: silent,
    me: 1 as BrokerId,
    ask: askingLog(() => (cluster.cut.size > 0 ? undefined : cluster.replica(cluster.row.leader).log)),
    replicaOf: () => undefined,
    cluster: { topic: () => undefined, partition: () => cluster.row, isDeleted: () => false },
    tasks: new Scheduler(clock),
    retentionOf: () => cluster.config,
    onFirstCopy: () => undefined,
    onBug: (error) => cluster.failures.push(error),
  });

class KeepingStore extends DiskStore {
  readonly keeper: SetAsideRecords;

  constructor(clock: FakeClock) {
    super(clock);
    this.keeper = keeperOn(this.disk, clock);
  }

  override async remove(name: StoredName, keepFrom?: Offset): Promise<void> {
    const rename = (to: string) => this.disk.rename(FOLDER, to);
    if (!(await this.keeper.keepRemoved(name, rename, keepFrom))) await super.remove(name);
  }
}

const store = (): KeepingStore => cluster.stores.get(1) as KeepingStore;
const ids = (...brokers: number[]): BrokerId[] => brokers as BrokerId[];

async function pass(totalMs: number): Promise<void> {
  for (let step = 0; step < 50; step++) await cluster.clock.advance(totalMs / 50);
}

/** Both brokers have the first record. Only broker 1 has `values`, above its high watermark. */
async function diverge(values: readonly string[] = ["b", "c"]): Promise<void> {
  cluster = new TestCluster([1, 2], { minIsr: 1, newStore: (clock) => new KeepingStore(clock) });
  cluster.leaderWinsConflicts = true;
  await cluster.start();
  await pass(50);
  for (const value of ["a", ...values]) {
    cluster.replica(1).writes.append(batchOf([value]), { acks: 1, nowMs: 0 });
    await pass(50);
    cluster.separate(1, 2);
  }
}

async function elect({ isLossy }: { isLossy: boolean }): Promise<void> {
  cluster.join(1, 2);
  await cluster.commit({
    leader: 2 as BrokerId,
    isr: ids(2),
    leaderEpoch: leaderEpoch(2),
    lossyEpoch: isLossy ? leaderEpoch(2) : undefined,
  });
  await pass(2000);
}

async function remove(change: Partial<PartitionRow> = {}): Promise<void> {
  cluster.join(1, 2);
  await cluster.commit({
    leader: 2 as BrokerId,
    isr: ids(2),
    replicas: ids(2),
    removed: ids(1),
    leaderEpoch: leaderEpoch(3),
    lossyEpoch: leaderEpoch(2),
    ...change,
  });
  await pass(50);
}

const isConfirmed = (): boolean => cluster.said.some(({ message }) => message.type === "replicaRemoved");

/** The values that a new process finds on the disk of broker 1. */
async function setAside(): Promise<string[]> {
  const keeper = keeperOn(store().disk, cluster.clock);
  await keeper.load();
  const values: string[] = [];
  for (const copy of keeper.copies) {
    let cursor: Cursor | null = null;
    do {
      const page: Awaited<ReturnType<typeof keeper.read>> = await keeper.read(copy, cursor);
      values.push(...valuesOf([page!.records]));
      cursor = page!.next;
    } while (cursor !== null);
  }
  await keeper.close();
  return values;
}

test("an ordinary failover sets nothing aside", async () => {
  await diverge();
  await elect({ isLossy: false });
  expect([cluster.replica(1).log.logEnd, await setAside()]).toEqual([1, []]);
});

test("records from before a lossy election survive their truncation and a power loss", async () => {
  await diverge();
  await elect({ isLossy: true });
  store().disk.crash({ losesPageCache: true });
  expect([cluster.replica(1).log.logEnd, await setAside()]).toEqual([1, ["b", "c"]]);
});

test("records below the high watermark are set aside without a lossy election", async () => {
  await diverge();
  await cluster.commit({ isr: ids(1) });
  await elect({ isLossy: false });
  expect(await setAside()).toEqual(["b", "c"]);
});

test("a copy of several pages is read completely", async () => {
  const values = ["b", "c", "d", "e", "f"].map((letter) => letter.repeat(700_000));
  await diverge(values);
  await elect({ isLossy: true });
  expect((await setAside()).map((value) => values.indexOf(value))).toEqual([0, 1, 2, 3, 4]);
});

test("the intact records on both sides of a damaged batch are set aside", async () => {
  await diverge(["b", "damaged", "c"]);
  const path = `${FOLDER}/${segmentName(0)}`;
  const position = Buffer.from((await store().disk.readFile(path))!).indexOf("damaged");
  await (await store().disk.open(path))!.write([Buffer.from("x")], position);
  await elect({ isLossy: true });
  expect(await setAside()).toEqual(["b", "c"]);
});

test("a follower keeps its log until its disk has space for the copy", async () => {
  await diverge();
  let freeBytes = 100;
  Object.assign(store().disk, { space: async () => ({ freeBytes, sizeBytes: 1000 }) });
  await elect({ isLossy: true });
  expect([cluster.replica(1).log.logEnd, await setAside(), store().keeper.failureCount]).toEqual([3, [], 1]);
  freeBytes = 1000;
  await pass(10_000);
  expect([cluster.replica(1).log.logEnd, await setAside(), cluster.failures]).toEqual([1, ["b", "c"], []]);
});

test("after an error in any step, a retry leaves exactly one durable copy", async () => {
  for (let failing = 0, isKept = false; !isKept; failing++) {
    await diverge();
    const { disk, keeper } = store();
    const keep = () => keeper.keep(cluster.replica(1), { from: offset(1), isWanted: () => true });
    let step = 0;
    disk.onStep = () => {
      if (step++ === failing) throw new TidemarkError("DISK_FULL", "the disk is full");
    };
    isKept = await keep();
    disk.onStep = () => undefined;
    await pass(50);
    expect(await keep()).toBe(true);
    disk.crash({ losesPageCache: true });
    expect(await setAside()).toEqual(["b", "c"]);
  }
});

test("a follower that is elected during the copy keeps its log", async () => {
  await diverge();
  const { promise, resolve } = Promise.withResolvers<void>();
  store().disk.stall = promise;
  await elect({ isLossy: true });
  await cluster.elect(1, [1]);
  resolve();
  await pass(50);
  expect([cluster.replica(1).isLeading, cluster.replica(1).log.logEnd, await setAside()]).toEqual([true, 3, []]);
});

test.each([
  ["only the records that a lossy election has dropped", ["b", "c"], {}, ["b", "c"]],
  ["nothing if the lossy election has dropped nothing", [], {}, []],
  ["nothing after clean elections", ["b", "c"], { lossyEpoch: undefined }, []],
])("a removed replica sets aside %s", async (_, values, change, kept) => {
  await diverge(values);
  await remove(change);
  expect([store().removed, await setAside(), isConfirmed()]).toEqual([[FOLDER], kept, true]);
});

const ELECTED_WITH_ONE_RECORD = { lossyEpoch: leaderEpoch(2), keptEpoch: leaderEpoch(1), keptEnd: offset(1) };
const AS_FOLLOWER = { replicas: ids(1, 2), removed: [] };

test.each([
  ["a removed replica", { knownLoss: ELECTED_WITH_ONE_RECORD }, ["b", "c"]],
  ["a follower", { knownLoss: ELECTED_WITH_ONE_RECORD, ...AS_FOLLOWER }, ["b", "c"]],
  ["a follower whose row has no knownLoss", AS_FOLLOWER, ["a", "b", "c"]],
])("%s sets aside lost records below the leader's log start", async (_, change, kept) => {
  await diverge();
  const leader = cluster.replica(2);
  void leader.log.resetTo(offset(4)).then(() => leader.lowerHighWatermark());
  await pass(50);
  await remove(change);
  await pass(2000);
  expect([leader.log.copyStart, await setAside()]).toEqual([4, kept]);
});

test("a removed replica without space for a copy sets aside its directory", async () => {
  await diverge();
  Object.assign(store().disk, { space: async () => ({ freeBytes: 100, sizeBytes: 1000 }) });
  await remove();
  expect([store().keeper.copies, await setAside(), isConfirmed()]).toMatchObject([[{ from: 1 }], [..."abc"], true]);
});

test.each<[string, Partial<PartitionRow>]>([
  ["is offline", { leader: -1 as BrokerId, isr: [] }],
  ["is below min ISR", { minIsr: 2 }],
  ["is damaged", { damaged: [{ broker: 2 as BrokerId, ranges: [{ from: offset(0), to: offset(1) }] }] }],
])("a removed replica keeps its log while the partition %s, also after a restart", async (_, change) => {
  await diverge([]);
  await remove({ ...change, lossyEpoch: undefined });
  await cluster.kill(1);
  await cluster.startBroker(1);
  await pass(5000);
  expect([cluster.replica(1).log.logEnd, isConfirmed()]).toEqual([1, false]);
  await remove({ minIsr: 1, damaged: undefined, leaderEpoch: leaderEpoch(4), lossyEpoch: undefined });
  expect([store().removed, isConfirmed(), cluster.failures]).toEqual([[FOLDER], true, []]);
});

test.each(["syncFolder", "remove"] as const)(
  "a removed replica repeats a copy that a shortage of replicas has interrupted, although the shortage ends before %s",
  async (step) => {
    await diverge();
    const { disk } = store();
    const commitBefore = (method: "makeFolder" | typeof step, change: Partial<PartitionRow>): void => {
      const original = disk[method].bind(disk);
      disk[method] = async (path: string) => {
        disk[method] = original;
        await cluster.commit(change);
        await original(path);
      };
    };
    commitBefore("makeFolder", { minIsr: 2 });
    commitBefore(step, { minIsr: 1 });
    await remove();
    await pass(2000);
    expect([store().removed, await setAside()]).toEqual([[FOLDER], ["b", "c"]]);
  },
);

test("a removed replica keeps its log until the leader responds", async () => {
  await diverge([]);
  await remove({ minIsr: 2, lossyEpoch: undefined });
  cluster.separate(1, 2);
  await cluster.commit({ minIsr: 1 });
  await pass(5000);
  expect(store().removed).toEqual([]);
  cluster.join(1, 2);
  await pass(2000);
  expect(store().removed).toEqual([FOLDER]);
});

test("a removed replica that has followed the new leader is deleted", async () => {
  await diverge([]);
  await elect({ isLossy: true });
  await remove();
  expect([store().removed, await setAside()]).toEqual([[FOLDER], []]);
});

test.each([
  [{ retentionMs: 60_000 }, []],
  [{ retentionMs: -1 }, ["b", "c"]],
  [{ retentionMs: 60_000, deletesOld: false }, ["b", "c"]],
])("with %j, retention leaves %j", async (config, left) => {
  await diverge();
  cluster.config = { ...cluster.config, ...config };
  await elect({ isLossy: true });
  await pass(50_000);
  expect(await setAside()).toEqual(["b", "c"]);
  await pass(30_000);
  expect(await setAside()).toEqual(left);
});

test("deleting the topic deletes its copies", async () => {
  await diverge();
  await elect({ isLossy: true });
  await cluster.deleteTopic();
  await pass(50);
  expect(await store().disk.list("")).toEqual([]);
});
