import { beforeEach, describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { PointRef } from "#contract/backup.ts";
import type { RestoreTopic } from "#contract/backup-control.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import { restorePinName } from "#contract/restore.ts";
import type { TopicRow } from "#contract/rows.ts";
import { chunkOf, entryOf, runOf, WrittenBackup } from "../catalog/testing/written-backup.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import { Scheduler } from "../../tasks/scheduler.ts";
import { BackupAdmin } from "./backup-admin.ts";
import type { AdminHost } from "./own-backups.ts";

const NEW_TOPIC_ID = "7".repeat(32);
const RESTORE_PIN = restorePinName(NEW_TOPIC_ID);
const ACCEPTED: AdminResponse = { kind: "restoreTopic", errorCode: 0, errorMessage: null };
const EXISTS: AdminResponse = { ...ACCEPTED, errorCode: kafkaErrors.TOPIC_ALREADY_EXISTS, errorMessage: "exists" };
const NO_CONTROLLER: AdminResponse = { kind: "failed", errorCode: kafkaErrors.NOT_CONTROLLER, errorMessage: "down" };

let written: WrittenBackup;
let first: RestorePoint;
let admin: BackupAdmin;
let ancestors: PointRef[];
let topics: Partial<TopicRow>[];
let created: RestoreTopic[];
let isStoreDown: boolean;
let respond: (request: RestoreTopic) => AdminResponse;

beforeEach(async () => {
  written = new WrittenBackup();
  await written.bundle(0, [chunkOf(["a", "b"], { epoch: 3 })]);
  first = await written.point([entryOf([runOf([0, 2], [0, 0], { epoch: 3 })])]);
  [ancestors, topics, created] = [[], [], []];
  respond = () => ACCEPTED;
  isStoreDown = false;
  let coveredMs = 0;
  const flush = async (): Promise<void> => {
    if (!isStoreDown) coveredMs = written.clock.now();
  };
  const { clock, store } = written;
  const cluster = {
    backup: { generation: "aa", location: store.location, ancestors },
    restore: null,
    topics: () => topics,
  };
  const session = {
    clusterId: "c",
    admin: async (request: RestoreTopic | { kind: "describeBackup" }) => {
      if (request.kind === "describeBackup") {
        const failure = isStoreDown ? { message: "the store is down" } : undefined;
        return { ...request, backup: { waiting: null, progress: { generation: "aa", coveredMs, failure } } };
      }
      if (!request.validateOnly) created.push(request);
      return respond(request);
    },
  };
  admin = new BackupAdmin({
    clock,
    tasks: new Scheduler(clock),
    store,
    cluster,
    session,
    flush,
    random: { id: () => NEW_TOPIC_ID },
  } as never as AdminHost);
});

test("a time after the newest restore point has a warning unless the cluster was idle", async () => {
  written.clock.jump(3_600_000);
  const target = { timeMs: written.clock.now() };
  expect((await admin.pin("a", target)).warnings).toEqual([expect.stringContaining("no restore point was written")]);
  await admin.pin("flushed", {});
  expect((await admin.pin("b", target)).warnings).toEqual([]);
});

const failureOf = (attempt: Promise<unknown>): Promise<string | null> =>
  attempt.then(
    () => "succeeded",
    (error: unknown) => admin.outcomeOf(error).errorMessage,
  );
const pins = async (): Promise<string[]> => (await written.backup.pins()).map(({ name }) => name);
const restore = (fields: object = {}) =>
  admin.restoreTopic({ topic: "orders", newName: "copy", target: {}, validateOnly: false, ...fields });

test("a listed pin or time of an earlier generation is found without its cluster id", async () => {
  const earlier = new WrittenBackup({ generation: "99", beside: written });
  const point = await earlier.point();
  await earlier.backup.pin("old", point);
  written.store.remove(written.backup.keys.point(first.id));
  await written.point();
  for (const target of [{ name: "old" }, { name: point.id }, { timeMs: point.timeMs }]) {
    expect((await restore({ target, validateOnly: true })).point.pointId).toBe(point.id);
  }
  await admin.unpin("old", { isForced: false });
  expect(await earlier.backup.pins()).toEqual([]);
});

test("a cluster reaches its ancestors' backups, but not those of other clusters in its prefix", async () => {
  const parent = new WrittenBackup({ clusterId: "parent", beside: written });
  ancestors.push(parent.backup.refOf(await parent.point()));
  await new WrittenBackup({ clusterId: "neighbour", beside: written }).point();
  expect((await admin.list()).map(({ clusterId }) => clusterId)).toEqual(["parent", "c"]);
  const afterFork = await parent.point();
  expect((await admin.list())[0]!.window?.toMs).toBe(ancestors[0]!.timeMs);
  expect((await restore({ target: { clusterId: "parent" } })).point).toEqual(ancestors[0]);
  expect(await failureOf(restore({ target: { clusterId: "parent", name: afterFork.id } }))).toContain("is newer than");
  const changes = [admin.pin("p", { clusterId: "parent" }), admin.unpin("p", { clusterId: "parent", isForced: true })];
  for (const failure of await Promise.all(changes.map(failureOf))) expect(failure).toContain("its own backups");
  for (const clusterId of ["neighbour", "neighbour/aa", "../neighbour"]) {
    const target = { clusterId };
    const attempts = [restore({ target }), admin.verify(target, false)];
    for (const failure of await Promise.all(attempts.map(failureOf))) expect(failure).toContain("nor an ancestor's");
  }
});

test("a topic is restored from a full bucket, with a warning", async () => {
  written.store.fail({ operation: "put" }, "QuotaExceeded");
  expect((await restore()).warnings.join()).toContain("is full");
  expect(created).toHaveLength(1);
});

test("a cluster that was restored under its own cluster id reaches its latest restore point", async () => {
  const earlier = new WrittenBackup({ generation: "99", beside: written });
  ancestors.push(earlier.backup.refOf(await earlier.point()));
  const latest = await written.point();
  expect((await admin.pin("now", {})).point.pointId).toBe(latest.id);
  expect((await admin.list()).at(-1)!.window?.toMs).toBe(latest.timeMs);
});

describe("pins", () => {
  test("name one restore point until they are removed", async () => {
    await written.point();
    expect((await admin.pin("old", { timeMs: first.timeMs })).point.pointId).toBe(first.id);
    expect(await failureOf(admin.pin("old", {}))).toContain("exists for another restore point");
    expect((await admin.unpin("old", { isForced: false })).point.pointId).toBe(first.id);
    expect(await failureOf(admin.unpin("old", { isForced: false }))).toContain("there is no pin old");
  });

  test("never silently lack the latest changes", async () => {
    isStoreDown = true;
    const [pinned, restored] = [failureOf(admin.pin("now", {})), restore({ validateOnly: true })];
    for (let step = 0; step < 40; step++) await written.clock.advance(200);
    expect(await pinned).toContain("not backed up yet (the store is down)");
    expect((await restored).warnings).toEqual([expect.stringContaining("not backed up yet")]);
    await admin.pin("earlier", { name: first.id });
    expect(await pins()).toEqual(["earlier"]);
  });

  test("of restores cannot be created, and are removed only by force and when no topic needs them", async () => {
    expect(await failureOf(admin.pin("restore-mine", {}))).toContain("reserved");
    await restore();
    topics.push({
      name: "copy",
      topicId: created[0]!.newTopicId,
      restore: { scope: "topic" } as TopicRow["restore"] & {},
    });
    expect(await failureOf(admin.unpin(RESTORE_PIN, { isForced: true }))).toContain("topic copy still needs");
    topics.length = 0;
    expect(await failureOf(admin.unpin(RESTORE_PIN, { isForced: false }))).toContain("add --force");
    await admin.unpin(RESTORE_PIN, { isForced: true });
    expect(await pins()).toEqual([]);
  });
});

describe("restoring a topic", () => {
  test("pins the restore point, and gives the controller a new topic id and the highest leader epoch", async () => {
    await restore();
    expect(created).toMatchObject([
      { newName: "copy", newTopicId: NEW_TOPIC_ID, leaderEpochMax: 3, hasHistory: false },
    ]);
    expect(await pins()).toEqual([RESTORE_PIN]);
  });

  test("uses the last restore point that has a deleted topic, unless one is selected", async () => {
    const last = await written.point();
    await written.point([], { metadata: { topics: [] } });
    const { timeMs } = await written.point([], { metadata: { topics: [] } });
    expect((await restore()).point.pointId).toBe(last.id);
    expect(await failureOf(restore({ target: { timeMs } }))).toContain("has no topic orders");
    expect(await failureOf(restore({ topic: "never" }))).toContain("has no topic never");
  });

  test("prefers the deleted topic with records to those that were created again, and names them", async () => {
    const [original] = (await written.backup.readMetadata(first)).topics;
    const recreate = (topicId: TopicId) =>
      written.point([{ ...entryOf([]), topicId }], { metadata: { topics: [{ ...original!, topicId }] } });
    const [deletedAgain, live] = ["2", "3"].map((digit) => digit.repeat(32) as TopicId);
    const others = [await recreate(deletedAgain!)];
    for (let change = 0; change < 200; change++) others[1] = await recreate(live!);
    topics.push({ topicId: live! });
    const { point, warnings } = await restore({ validateOnly: true });
    expect(point.pointId).toBe(first.id);
    for (const { id } of others) expect(warnings).toEqual([expect.stringContaining(`--point ${id}`)]);
    expect((await restore({ target: { name: others[1]!.id } })).warnings).toEqual([]);
  });

  test("says that only a partial restore point has a deleted topic's last records", async () => {
    const partial = await written.point(undefined, { isPartial: true });
    await written.point([], { metadata: { topics: [] } });
    expect((await restore()).warnings).toEqual([expect.stringContaining(`${partial.id}, needs --allow-partial`)]);
  });

  test("leaves no pin after a dry run, a rejection or a missing object", async () => {
    await restore({ validateOnly: true });
    respond = () => NO_CONTROLLER;
    expect(await failureOf(restore())).toBe("down");
    respond = () => EXISTS;
    expect(await failureOf(restore())).toMatch(/already exists; choose another name with --as$/);
    respond = ({ validateOnly }) => (validateOnly ? ACCEPTED : EXISTS);
    expect(await failureOf(restore())).toBe("exists");
    await written.store.delete(written.store.keys("bundles"));
    expect(await failureOf(restore())).toMatch(/cannot restore orders-0: .* is missing/);
    expect([await pins(), created.length]).toEqual([[], 1]);
  });

  test("keeps the pin while the controller may have created the topic", async () => {
    respond = ({ validateOnly }) => (validateOnly ? ACCEPTED : NO_CONTROLLER);
    const failure = failureOf(restore());
    while (created.length < 3) await written.clock.advance(500);
    expect(await failure).toContain(`remove the pin ${RESTORE_PIN}`);
    expect(await pins()).toEqual([RESTORE_PIN]);
  });
});

describe("a verification", () => {
  test("names the damaged partition, and reads the objects again each time", async () => {
    expect(await admin.verify({}, false)).toMatchObject({ isDone: true, verification: { problemCount: 0 } });
    written.store.damage(written.store.keys("bundles")[0]!);
    const { verification } = await admin.verify({ clusterId: "c/aa", name: first.id }, false);
    expect(verification.problems).toMatchObject([{ topic: "orders", partition: 0 }]);
  });

  test("continues between polls, and excludes a second one meanwhile", async () => {
    const held = written.store.hold({ operation: "get", key: "bundles" });
    const poll = admin.verify({}, false);
    await held.reached;
    await written.clock.advance(1000);
    expect((await poll).isDone).toBe(false);
    expect(await failureOf(admin.verify({}, true))).toContain("verifying another restore point");
    held.end();
    expect((await admin.verify({ clusterId: "c/aa", name: first.id }, false)).isDone).toBe(true);
    expect(written.store.count({ operation: "get", key: "bundles" })).toBe(1);
  });
});
