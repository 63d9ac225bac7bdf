import { describe, expect, jest, test } from "@jest/globals";
import { controllerEpoch, type Offset } from "#base/ids.ts";
import { TidemarkError } from "#base/errors.ts";
import type { DamageReport } from "#contract/damage.ts";
import type { BrokerRow, MetadataRows } from "#contract/rows.ts";
import type { Replica } from "./replication/replica.ts";
import type { ReplicaManager } from "./replication/replica-manager.ts";
import { batchOf } from "./storage/testing/log-fixture.ts";
import { EMPTY, partition, PlayedController, TOPIC } from "./testing/played-controller.ts";

const rowOf = (index: number, changed = {}) => ({
  ...partition([1], TOPIC),
  partition: index,
  replicas: [1],
  leader: 1,
  ...changed,
});

const TOPICS = [{ topicId: TOPIC, name: "orders", config: { "flush.messages": "1" }, partitionCount: 2 }];

/** A broker that leads two partitions with flush.messages=1. */
async function leading() {
  const world = new PlayedController();
  const broker = await world.start();
  await world.register({ ...EMPTY, topics: TOPICS, partitions: [rowOf(0), rowOf(1)] } as unknown as MetadataRows);
  const replica = (index: number) => broker.gateway!.broker.replicas.get(TOPIC, index) as Replica;
  const produce = async (index: number): Promise<number | null> => {
    const result = replica(index).writes.append(batchOf(["value"]), { acks: -1, nowMs: 0 });
    let errorCode = result.kind === "refused" ? result.errorCode : null;
    if (result.kind === "appended") {
      replica(index).writes.whenCommitted(result.lastOffset, { timeoutMs: 1000 }, (code) => (errorCode = code));
    }
    await world.clock.advance(50);
    return errorCode;
  };
  let sequence = 1;
  const commit = async (changed: object): Promise<void> => {
    const version = { controllerEpoch: controllerEpoch(1), sequence: ++sequence };
    const row = rowOf(0, { partitionEpoch: sequence, leaderEpoch: sequence, ...changed });
    world.say({ type: "delta", version, rows: { ...EMPTY, partitions: [row] } as unknown as MetadataRows });
    await world.clock.advance(500);
  };
  const reports = () => world.heard.filter((message): message is DamageReport => message.type === "replicaDamage");
  const confirm = () =>
    commit({
      leader: -1,
      isr: [],
      lost: [1],
      damaged: [{ broker: 1, ranges: [], failure: reports().at(-1)!.failure }],
    });
  const failSync = (): Promise<number | null> => {
    world.disk.failNextSync = true;
    return produce(0);
  };
  expect([await produce(0), await produce(1)]).toEqual([0, 0]);
  return { world, broker, replica, produce, commit, confirm, reports, failSync };
}

const NOT_LEADER = 6;

function refuseMarker(world: PlayedController): void {
  world.disk.onStep = (step) => {
    if (step === "create orders-0/damaged") throw new TidemarkError("DISK_FAILED", "I/O error");
  };
}

describe("after a failed fsync", () => {
  test("the replica acknowledges nothing more, and other partitions continue", async () => {
    const { world, produce, reports, failSync } = await leading();
    expect([await failSync(), await produce(0), await produce(1)]).toEqual([NOT_LEADER, NOT_LEADER, 0]);
    expect(reports()).toEqual([expect.objectContaining({ partition: 0, failure: expect.any(String) })]);
    expect(world.failures).toEqual([]);
  });

  test("the replica is recovered only after the controller has recorded the failure", async () => {
    const { world, produce, commit, confirm, reports, failSync } = await leading();
    await failSync();
    await commit({});
    expect(await produce(0)).toBe(NOT_LEADER);
    await confirm();
    expect(reports().at(-1)).toEqual({ type: "replicaDamage", topicId: TOPIC, partition: 0, ranges: [] });
    await commit({});
    expect(await produce(0)).toBe(0);
    expect(world.disk.contentOf("orders-0/damaged")).toBeNull();
  });

  test.each(["a crash", "a clean stop"])("the replica counts as damaged after %s", async (how) => {
    const { world, broker, failSync } = await leading();
    await failSync();
    if (how === "a clean stop") await Promise.all([broker.stop(), world.clock.advance(20_000)]);
    world.disk.crash({ losesPageCache: false });
    await world.start();
    expect(world.registration.damaged).toEqual([{ topicId: TOPIC, partition: 0 }]);
  });

  test("the broker stops if the failure can be neither stored nor reported", async () => {
    const { world, failSync } = await leading();
    refuseMarker(world);
    await failSync();
    await world.clock.advance(10_000);
    expect(world.failures).toHaveLength(1);
  });

  test("the broker continues if the failure is reported but cannot be stored", async () => {
    const { world, confirm, failSync } = await leading();
    refuseMarker(world);
    await failSync();
    await confirm();
    await world.clock.advance(10_000);
    expect(world.failures).toEqual([]);
  });

  test("a failure that was only reported makes the next process write the unsynced records again", async () => {
    const { world, replica, reports, failSync } = await leading();
    refuseMarker(world);
    // The next start syncs the log. A rewrite from that recovery point would skip the pages of this batch.
    replica(0).writes.append(batchOf(["x".repeat(10_000)]), { acks: -1, nowMs: 0 });
    await failSync();
    const damaged = [{ broker: 1, ranges: [], failure: reports().at(-1)!.failure }];
    world.disk.crash({ losesPageCache: false });
    await world.start();
    const steps: string[] = [];
    world.disk.onStep = (step) => void steps.push(step);
    const partitions = [rowOf(0, { leader: -1, isr: [], lost: [1], damaged }), rowOf(1)];
    await world.register({ ...EMPTY, topics: TOPICS, partitions } as unknown as MetadataRows);
    await world.clock.advance(500);
    expect(steps).toContain("write orders-0/00000000000000000000.log 0");
    expect(reports().at(-1)).toEqual({ type: "replicaDamage", topicId: TOPIC, partition: 0, ranges: [] });
  });
});

test("a full disk is not reported as damage", async () => {
  const { world, produce, reports } = await leading();
  world.disk.capacityBytes = 0;
  expect(await produce(0)).not.toBe(0);
  expect(reports()).toEqual([]);
  expect(world.disk.contentOf("orders-0/damaged")).toBeNull();
});

test("a damaged range is reported until the row has it, and an entry that is out of date is withdrawn", async () => {
  const { world, replica, commit, reports } = await leading();
  await commit({ damaged: [{ broker: 1, ranges: [{ from: 5, to: 6 }] }] });
  expect(reports().map(({ ranges }) => ranges)).toEqual([[]]);
  await commit({});
  const range = { from: 0 as Offset, to: 1 as Offset };
  world.disk.corrupt("orders-0/00000000000000000000.log", 65);
  replica(0).log.damage.add(range, { foundBy: "a test" });
  await world.clock.advance(500);
  const count = reports().length;
  expect(reports().at(-1)?.ranges).toEqual([range]);
  await world.clock.advance(3000);
  expect(reports().length).toBeGreaterThan(count);
  expect(reports().at(-1)?.ranges).toEqual([range]);
});

test("a leader that cannot open its directory reports a failure until the directory opens", async () => {
  const { world, replica, commit, reports } = await leading();
  const row = { partition: 2, replicas: [1, 2], isr: [1, 2] };
  world.disk.refusedFolder = "orders-2";
  await commit(row);
  expect(reports()).toEqual([expect.objectContaining({ partition: 2, failure: expect.any(String) })]);
  world.disk.refusedFolder = null;
  await commit({ ...row, leader: 2, isr: [2], damaged: [{ broker: 1, ranges: [], failure: reports()[0]!.failure }] });
  expect([replica(2).state, reports().at(-1)!.failure]).toEqual(["following", undefined]);
});

test.each([
  ["reports a failure if an ELR member is running", false, 1],
  ["keeps leading while the ELR is down", true, 0],
])("the only ISR member that cannot open its directory %s", async (_, isFenced, count) => {
  const { world, broker, commit, reports } = await leading();
  const { cluster } = broker.gateway!.broker.replicas as ReplicaManager;
  jest.spyOn(cluster, "broker").mockReturnValue({ isFenced } as BrokerRow);
  world.disk.refusedFolder = "orders-2";
  await commit({ partition: 2, replicas: [1, 2], isr: [1], elr: [2] });
  expect(reports()).toHaveLength(count);
});

test.each(["FILE_REFUSED", "DISK_FAILED"] as const)(
  "a lost copy stays offline while its rename gets %s",
  async (code) => {
    const { world, produce, commit } = await leading();
    const declared = { replicas: [1, 2], leader: 2, isr: [2], declaredLost: [1] };
    const isConfirmed = () => world.heard.some(({ type }) => type === "replicaRemoved");
    world.disk.onStep = (step) => {
      if (step.startsWith("rename") && step.includes("set-aside.")) throw new TidemarkError(code, "cannot rename");
    };
    await commit(declared);
    expect([world.failures, isConfirmed(), await produce(1)]).toEqual([[], false, 0]);
    world.disk.onStep = () => undefined;
    await commit(declared);
    expect(isConfirmed()).toBe(true);
    expect(await world.disk.mount().list("")).toContainEqual(expect.stringMatching(/^set-aside/));
  },
);
