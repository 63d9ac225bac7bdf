import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, leaderEpoch, offset } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import type { Network } from "#ports/network.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { baseOffsetOf } from "#protocol/records/record-batch.ts";
import { DiskStore } from "../replication/testing/disk-store.ts";
import { TestCluster, TOPIC } from "../replication/testing/test-cluster.ts";
import { logName } from "../storage/files/file-names.ts";
import { QUARANTINE_NAME } from "../storage/repair/quarantine.ts";
import { batchOf, valuesOf } from "../storage/testing/log-fixture.ts";
import { Scheduler } from "../tasks/scheduler.ts";
import { decodeRequest, decodeResponse, encodeRequest, encodeResponse } from "./messages.ts";
import { RepairService } from "./repair-service.ts";

const VALUES = ["a", "b", "c", "d"];
const SECOND = { from: offset(1), to: offset(2) };

/** Recovers like a broker that has lost its checkpoints. */
class UncheckpointedStore extends DiskStore {
  override async recover(...options: Parameters<DiskStore["recover"]>) {
    const stored = await super.recover(...options);
    return stored.map((one) => ({ ...one, isStartConfirmed: one.log.logStart === 0 }));
  }
}

/** Three replicas with real logs, and a repair service on each broker. */
class Brokers {
  readonly cluster = new TestCluster([1, 2, 3], { minIsr: 1, newStore: (clock) => new UncheckpointedStore(clock) });
  readonly services = new Map<number, RepairService>();
  /** `old`: a version without repair. `silent`: it accepts the exchange and never responds. */
  readonly faults = new Map<number, "old" | "silent">();
  /** The batches in each broker's pending copies. */
  readonly pending = new Map<number, Uint8Array[]>();
  /** The batches that repair has kept, and the loss by which they will be judged. */
  readonly kept: Uint8Array[] = [];
  notedLossyEpoch: number | undefined;
  readonly logged: string[] = [];
  exchanges = 0;

  static async start({ without }: { without?: number } = {}): Promise<Brokers> {
    const brokers = new Brokers();
    const { cluster } = brokers;
    await cluster.start();
    if (without !== undefined) {
      cluster.separate(1, without);
      await cluster.commit({ isr: cluster.row.isr.filter((id) => id !== without) });
    }
    for (const value of VALUES) cluster.replica(1).writes.append(batchOf([value]), { acks: -1, nowMs: 0 });
    await cluster.clock.advance(200);
    for (const id of [1, 2, 3]) brokers.#startService(id);
    await cluster.clock.advance(0);
    return brokers;
  }

  disk(id: number) {
    return (this.cluster.stores.get(id) as DiskStore).disk;
  }

  /** Damages offset 1, and lets a read find that. */
  async damage(id: number): Promise<void> {
    const replica = this.cluster.replica(id);
    replica.log.setTailBytesMax(0);
    this.disk(id).corrupt(`orders-0/${logName(offset(0))}`, 2 * batchOf(["a"]).length - 1);
    await replica.log.verifySegment(replica.log.segments[0]!, {});
    this.services.get(id)!.onDamage(replica);
  }

  /** Broker 1 restarts without the segment that has VALUES, and leads. A later leader epoch has offset 4. */
  async loseFirstSegment(isr = [1, 2, 3]): Promise<void> {
    const { cluster } = this;
    await cluster.elect(1, [1, 2, 3]);
    cluster.replica(1).log.repair.core.roll();
    cluster.replica(1).writes.append(batchOf(["e"]), { acks: -1, nowMs: 0 });
    await cluster.clock.advance(1000);
    await cluster.kill(1);
    await this.disk(1).remove(`orders-0/${logName(offset(0))}`);
    await cluster.startBroker(1);
    await cluster.elect(1, isr);
    cluster.manager(1).onDamage = (replica) => this.services.get(1)!.onDamage(replica);
    this.#startService(1);
    await cluster.clock.advance(1000);
  }

  async values(id: number): Promise<string[]> {
    return valuesOf(await this.cluster.replica(id).log.read(offset(0), { endOffset: offset(4), maxBytes: 1000 }));
  }

  #startService(id: number): void {
    const { cluster } = this;
    const replicas = cluster.manager(id);
    const topicByName = () => replicas.cluster.topic(TOPIC);
    const pending = () => this.pending.get(id) ?? [];
    const logger = { ...silent, info: (message: string) => void this.logged.push(message) };
    const service = new RepairService(
      { clock: cluster.clock, network: this.#network(), logger },
      {
        tasks: new Scheduler(cluster.clock),
        replicas,
        cluster: { ...replicas.cluster, topicByName },
        quarantine: cluster.replica(id).log.repair.core.folder.shared.quarantine,
        stranded: {
          read: async (_, from) => pending().filter((batch) => baseOffsetOf(batch, 0) === from),
          startAfter: async (_, from) =>
            pending()
              .map((batch) => baseOffsetOf(batch, 0))
              .find((start) => start > from),
          keep: async (_, batches) => void this.kept.push(...(await Array.fromAsync(batches))),
          noteRow: ({ lossyEpoch }) => void (this.notedLossyEpoch = lossyEpoch),
          reportWithin: async () => undefined,
        },
        onBug: (error) => void cluster.failures.push(error),
      },
    );
    this.services.set(id, service);
    service.onSession();
  }

  #network(): Network {
    return {
      exchange: async ({ port }) => {
        this.exchanges++;
        const to = [1, 2, 3].find((id) => this.cluster.broker(id).http.port === port)!;
        if (this.faults.get(to) === "old") return { kind: "refused", status: 404, text: "" };
        const [near, far] = streamPair();
        if (this.faults.get(to) === undefined) this.services.get(to)!.accept(far);
        return { kind: "accepted", stream: near };
      },
      probe: async () => ({ kind: "silent" }),
      post: async () => null,
    };
  }
}

test.each([1, 2])("broker %d repairs its replica, and later deletes the quarantined bytes", async (id) => {
  const brokers = await Brokers.start();
  await brokers.damage(id);
  await brokers.cluster.clock.advance(10);
  expect(await brokers.values(id)).toEqual(VALUES);
  expect(brokers.services.get(id)!.figures).toMatchObject({ repairedRanges: 1, failedAttempts: 0 });
  expect(await brokers.disk(id).list(QUARANTINE_NAME)).toEqual(["orders-0"]);
  await brokers.cluster.clock.advance(60_000);
  expect([await brokers.disk(id).list(QUARANTINE_NAME), brokers.exchanges]).toEqual([[], 1]);
});

test.each([
  { replica: "an in-sync replica", row: {}, expected: [] },
  { replica: "an out-of-sync replica", row: { isr: [1, 3] as BrokerId[] }, expected: ["x"] },
  { replica: "a replica after a lossy election", row: { lossyEpoch: leaderEpoch(1) }, expected: ["x"] },
])("the repair of $replica keeps $expected of the batches beyond its log end", async ({ row, expected }) => {
  const brokers = await Brokers.start();
  brokers.cluster.separate(1, 2);
  await brokers.cluster.commit(row);
  const batches = [batchOf(["x"]), batchOf(["y"])].map((batch) => Buffer.from(batch));
  for (const [at, batch] of batches.entries()) batch.writeUInt32BE(9 + at, 4);
  const file = (await brokers.disk(2).open(`orders-0/${logName(offset(0))}`))!;
  await file.write(batches, 0);
  // This damages the second batch, whose header still confirms the offsets of the first.
  await brokers.damage(2);
  await brokers.cluster.clock.advance(10);
  expect([await brokers.values(2), valuesOf(brokers.kept)]).toEqual([VALUES, expected]);
  expect(brokers.notedLossyEpoch).toBe(row.lossyEpoch);
});

test("a removed replica supplies the records that no replica has intact", async () => {
  const brokers = await Brokers.start();
  const [replicas, removed] = [[1] as BrokerId[], [2, 3] as BrokerId[]];
  const damaged = [{ broker: replicas[0]!, ranges: [SECOND] }];
  await brokers.cluster.commit({ replicas, isr: replicas, removed, damaged, leaderEpoch: leaderEpoch(2) });
  brokers.faults.set(2, "old");
  await brokers.damage(1);
  await brokers.cluster.clock.advance(10);
  expect(await brokers.values(1)).toEqual(VALUES);
});

test.each([1, 3])("a pending copy on broker %d supplies the records that no log has intact", async (holder) => {
  const brokers = await Brokers.start({ without: 3 });
  const intact = await brokers.cluster.replica(2).log.read(SECOND.from, { endOffset: SECOND.to, maxBytes: 1000 });
  brokers.pending.set(holder, intact);
  brokers.faults.set(2, "old");
  await brokers.damage(1);
  await brokers.cluster.clock.advance(10);
  expect(await brokers.values(1)).toEqual(VALUES);
});

test.each(["old", "silent"] as const)("a source that is %s is skipped", async (fault) => {
  const brokers = await Brokers.start();
  brokers.faults.set(2, fault);
  await brokers.damage(1);
  await brokers.cluster.clock.advance(21_000);
  expect(await brokers.values(1)).toEqual(VALUES);
});

test("offsets without a good copy are reported, retried with backoff, and repaired when a broker returns", async () => {
  const brokers = await Brokers.start();
  brokers.faults.set(2, "old").set(3, "old");
  await brokers.damage(1);
  await brokers.cluster.clock.advance(60_000);
  expect(brokers.cluster.replica(1).damageReport).toEqual({ ranges: [SECOND], unavailable: [SECOND] });
  expect(brokers.services.get(1)!.figures.failedAttempts).toBe(10);
  expect(await brokers.disk(1).list(QUARANTINE_NAME)).toEqual([]);
  brokers.faults.delete(3);
  brokers.services.get(1)!.onBrokers();
  await brokers.cluster.clock.advance(10);
  expect(brokers.cluster.replica(1).damageReport).toEqual({ ranges: [] });
});

test("deleted offsets without a good copy are given up only once the log start is stored", async () => {
  const brokers = await Brokers.start();
  brokers.faults.set(2, "old").set(3, "old");
  const replica = brokers.cluster.replica(1);
  const stored = Promise.withResolvers<void>();
  replica.checkpoint = () => stored.promise;
  replica.start.advance(offset(2));
  await brokers.damage(1);
  await brokers.cluster.clock.advance(10);
  expect(replica.log.damage.ranges).toEqual([SECOND]);
  stored.resolve();
  await brokers.cluster.clock.advance(10);
  expect(replica.log.damage.ranges).toEqual([]);
});

test.each([
  ["a replica has returned", [3], VALUES],
  ["no replica has them", [], ["a", "c", "d"]],
])("a skip asks the other replicas once more: %s", async (_, returned, values) => {
  const brokers = await Brokers.start();
  brokers.faults.set(2, "old").set(3, "old");
  await brokers.damage(1);
  await brokers.cluster.clock.advance(10);
  for (const id of returned) brokers.faults.delete(id);
  const { partition } = brokers.cluster.row;
  brokers.services.get(1)!.onSkip({ type: "skipDamaged", topicId: TOPIC, partition, ranges: [SECOND] });
  await brokers.cluster.clock.advance(10);
  expect(await brokers.values(1)).toEqual(values);
});

test("a follower that needs a damaged range of its leader continues after the repair", async () => {
  const brokers = await Brokers.start({ without: 3 });
  const { cluster } = brokers;
  brokers.faults.set(2, "old");
  await brokers.damage(1);
  cluster.join(1, 3);
  await cluster.clock.advance(5000);
  expect(cluster.replica(3).log.logEnd).toBe(1);
  brokers.faults.clear();
  brokers.services.get(1)!.onBrokers();
  await cluster.clock.advance(1000);
  expect(await brokers.values(3)).toEqual(VALUES);
  expect(
    cluster
      .proposals()
      .at(-1)
      ?.isr.map(({ broker }) => broker),
  ).toContain(3 as BrokerId);
});

test.each([0, 2, 4])("a lost first segment is refetched from the highest log start of the others, %d", async (from) => {
  const brokers = await Brokers.start();
  brokers.cluster.replica(3).start.advance(offset(from));
  await brokers.loseFirstSegment();
  const { log } = brokers.cluster.replica(1);
  const read = await log.read(log.logStart, { endOffset: offset(4), maxBytes: 1000 });
  expect([log.logStart, valuesOf(read)]).toEqual([from, VALUES.slice(from)]);
  expect(log.epochAt(log.logStart)).toBe(brokers.cluster.replica(2).log.epochAt(log.logStart));
});

test("an out-of-sync replica lowers an inferred log start only after every replica has responded", async () => {
  const brokers = await Brokers.start();
  brokers.faults.set(3, "old");
  await brokers.loseFirstSegment([1, 3]);
  expect(brokers.cluster.replica(1).log.logStart).toBe(4);
  brokers.faults.clear();
  await brokers.cluster.clock.advance(5000);
  expect(await brokers.values(1)).toEqual(VALUES);
});

test("a consumer below an unchecked log start retries for a bounded time before its offset is reset", async () => {
  const brokers = await Brokers.start();
  brokers.faults.set(2, "silent").set(3, "silent");
  await brokers.loseFirstSegment();
  const read = () => brokers.cluster.replica(1).read(offset(0), { maxBytes: 1, upTo: "highWatermark" });
  expect(await read()).toMatchObject({ errorCode: kafkaErrors.OFFSET_NOT_AVAILABLE });
  await brokers.cluster.clock.advance(5000);
  expect(await read()).toMatchObject({ errorCode: kafkaErrors.OFFSET_OUT_OF_RANGE });
});

test("a message with a flipped bit in its header, or without its end, is rejected", () => {
  const fetch = { clusterId: "c", topicId: TOPIC, partition: 0 as never, ...SECOND, withTransactions: false };
  const marks = { highWatermark: offset(1), supersededEnd: offset(0), supersededEpoch: -1 as never };
  const response = encodeResponse({ kind: "batches", batches: [batchOf(["a"])], ...marks, uncommitted: null });
  const request = encodeRequest(fetch);
  expect([decodeRequest(request), decodeResponse(response)?.kind]).toEqual([fetch, "batches"]);
  for (let at = 8; at < request.length; at++) expect(decodeRequest(request.with(at, request[at]! ^ 1))).toBeNull();
  expect(decodeResponse(response.subarray(0, -1))).toBeNull();
});

test("records that a leader appends during an extension are not logged as set-aside batches", async () => {
  const { cluster, services, logged } = await Brokers.start();
  const extension = services.get(1)!.extendLogs({ type: "queryLogEnds", query: 1, partitions: [cluster.row] });
  cluster.replica(1).writes.append(batchOf(["e"]), { acks: -1, nowMs: 0 });
  await extension;
  expect([cluster.replica(1).log.logEnd, logged]).toEqual([5, []]);
});

test("a broker that is shutting down does not report an extension as finished", async () => {
  const { cluster, services } = await Brokers.start();
  const extend = () => services.get(1)!.extendLogs({ type: "queryLogEnds", query: 1, partitions: [cluster.row] });
  expect(await extend()).toBe(true);
  services.get(1)!.stop();
  expect(await extend()).toBe(false);
});
