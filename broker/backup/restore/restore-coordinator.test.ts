import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import type { BackupRow } from "#contract/backup.ts";
import type { BackupReport, OfferRestore } from "#contract/backup-control.ts";
import type { RestoreRow } from "#contract/restore.ts";
import { batchOf } from "../../storage/testing/log-fixture.ts";
import { Scheduler } from "../../tasks/scheduler.ts";
import { chunkOf, entryOf, runOf, TOPIC_ID, WINDOW_MS, WrittenBackup } from "../catalog/testing/written-backup.ts";
import { RestoreCoordinator } from "./restore-coordinator.ts";

class Scene {
  readonly source = new WrittenBackup();
  readonly offers: OfferRestore[] = [];
  readonly reports: BackupReport[] = [];
  readonly cluster = {
    restore: { phase: "resolving" } as RestoreRow | null,
    backup: null as BackupRow | null,
    coordinatingBroker: 1 as BrokerId,
    ...{ topics: () => [], partitions: () => [] },
  };
  errorCode = 0;
  hasSource = true;
  ownStore = this.source.store;
  coordinator: RestoreCoordinator | null = null;

  async start(me = 1): Promise<Scheduler> {
    const { store, clock } = this.source;
    const tasks = new Scheduler(clock);
    const coordinator = new RestoreCoordinator({
      ...{ me: me as BrokerId, clock, tasks, logger: silent, store: this.ownStore },
      restore: this.hasSource ? { store, target: {} } : null,
      ...{ cluster: this.cluster, replica: () => undefined },
      onBug: (error) => expect(error).toBeUndefined(),
      session: {
        ...{ clusterId: "new", isRegistered: true },
        sendBackup: (report) => this.reports.push(report),
        admin: async (request) => {
          this.offers.push(request as OfferRestore);
          return { kind: "offerRestore", errorCode: this.errorCode, errorMessage: null };
        },
      },
    });
    this.coordinator = coordinator;
    coordinator.onSession();
    await clock.advance(10);
    return tasks;
  }

  async pins(): Promise<string[]> {
    return (await this.source.backup.pins()).map(({ name }) => name);
  }

  async writePoint() {
    const { source } = this;
    source.partition.append([batchOf(["a"])]);
    const from = source.history.endOffset;
    await source.bundle(from, [chunkOf(["b"], { from, epoch: 7 })]);
    const run = runOf([from, from + 1], [from, from], { epoch: 7 });
    return await source.point([entryOf([run], { history: source.history })]);
  }
}

test("the live broker with the lowest id pins and offers the point, and the same one after a crash", async () => {
  const scene = new Scene();
  const point = await scene.writePoint();
  await scene.start(2);
  expect(scene.offers).toEqual([]);
  (await scene.start()).stop();
  await scene.writePoint();
  await scene.start();
  const offer = { point: { pointId: point.id }, unpinnedUntilMs: null, leaderEpochMax: 7 };
  expect(scene.offers).toMatchObject([offer, { ...offer, topicsWithHistory: [TOPIC_ID] }]);
  expect(await scene.pins()).toEqual(["restore-new"]);
});

test("with read-only credentials the offer says until when the source keeps the point", async () => {
  const scene = new Scene();
  const { timeMs } = await scene.writePoint();
  scene.source.store.fail({ operation: "put" }, "AccessDenied");
  await scene.start();
  expect(scene.offers).toMatchObject([{ unpinnedUntilMs: timeMs + WINDOW_MS }]);
});

test.each(["bundles/", "manifests/", "segments/"])("a point that lacks its %s is not offered", async (part) => {
  const scene = new Scene();
  await scene.writePoint();
  const { store, clock } = scene.source;
  const [key] = store.keys(part);
  const object = store.objects.get(key!)!;
  store.remove(key!);
  await scene.start();
  const failure = { reason: "BackupDamaged", message: expect.stringContaining(`${key} is missing`) };
  expect([scene.offers, await scene.pins(), scene.reports]).toMatchObject([[], [], [{ stage: "resolve", failure }]]);
  store.objects.set(key!, object);
  await clock.advance(250);
  expect([scene.offers.length, scene.reports.at(-1)]).toEqual([1, { type: "restoreProgress", stage: "resolve" }]);
});

test("an offer that the controller rejects leaves no pin", async () => {
  const scene = new Scene();
  await scene.writePoint();
  scene.errorCode = kafkaErrors.POLICY_VIOLATION;
  await scene.start();
  expect([scene.offers.length, await scene.pins()]).toEqual([1, []]);
});

test("the pins of finished restores are deleted and reported, also after a failure of the store", async () => {
  const scene = new Scene();
  const { backup, store, clock } = scene.source;
  const point = await scene.writePoint();
  for (const name of ["mine", "restore-new", "restore-topic"]) await backup.pin(name, point);
  scene.cluster.restore = { phase: "unpinning", point: backup.refOf(point) } as RestoreRow;
  scene.cluster.backup = { unpins: [{ name: "restore-topic", point: backup.refOf(point) }] } as unknown as BackupRow;
  store.fail({ operation: "delete", times: 1 });
  await scene.start();
  const unpinned = () => scene.reports.flatMap((report) => (report.type === "restoreUnpinned" ? [report.name] : []));
  expect(unpinned()).toEqual([]);
  await clock.advance(250);
  expect([unpinned(), await scene.pins()]).toEqual([["restore-topic", "restore-new"], ["mine"]]);
});

async function checking(): Promise<Scene> {
  const scene = new Scene();
  await scene.writePoint();
  scene.hasSource = false;
  scene.cluster.restore = { phase: "resolving", backupCheck: { name: "main" } };
  return scene;
}

test("a check for a backup writes nothing, and the administrator's choice ends its backoff", async () => {
  const scene = await checking();
  const { store, clock } = scene.source;
  const before = new Map(store.objects);
  await scene.start();
  await clock.advance(100_000);
  expect([scene.offers, new Map(store.objects)]).toEqual([[], before]);
  for (const report of scene.reports) expect(report).toMatchObject({ failure: { reason: "BackupExists" } });
  scene.cluster.restore = { phase: "resolving", backupCheck: { name: "main", ignored: "c" } };
  scene.coordinator!.onRows();
  await clock.advance(10);
  expect(scene.reports).toContainEqual({ type: "nothingToRestore", location: store.location });
});

test("a store that cannot be read does not pass for an empty one", async () => {
  const scene = await checking();
  scene.source.store.fail({ operation: "list" }, "AccessDenied");
  await scene.start();
  expect(scene.reports).toMatchObject([{ failure: { reason: "AccessDenied" } }]);
});

test("a requested restore takes the place of the check", async () => {
  const scene = await checking();
  scene.hasSource = true;
  await scene.start();
  expect(scene.offers).toHaveLength(1);
});

test("the source is not offered again until the newer backup is ignored", async () => {
  const scene = new Scene();
  await scene.writePoint();
  const { source } = scene;
  const own = new WrittenBackup({ clusterId: "next" });
  await own.point([entryOf([runOf([0, 100], [0, 0])])], {
    metadata: { ancestors: [source.backup.refOf(source.newest!)] },
  });
  scene.ownStore = own.store;
  scene.cluster.restore = { phase: "resolving", successorCheck: { name: "main" } };
  await scene.start();
  await source.clock.advance(100_000);
  expect([scene.offers, await scene.pins()]).toEqual([[], []]);
  expect(scene.reports.at(-1)).toMatchObject({ failure: { reason: "BackupExists", clusterId: "next" } });
  scene.cluster.restore = { phase: "resolving", successorCheck: { name: "main", ignored: "next" } };
  scene.coordinator!.onRows();
  await source.clock.advance(10);
  expect(scene.offers).toMatchObject([{ point: { clusterId: "c" } }]);
});

test("the source is not offered while the own store cannot be searched, and the own id is the way out", async () => {
  const scene = new Scene();
  await scene.writePoint();
  scene.ownStore = new WrittenBackup().store;
  scene.ownStore.fail({ operation: "list" }, "AccessDenied");
  scene.cluster.restore = { phase: "resolving", successorCheck: { name: "main" } };
  await scene.start();
  expect([scene.offers, scene.reports]).toMatchObject([
    [],
    [{ failure: { reason: "AccessDenied", clusterId: "new" } }],
  ]);
});
