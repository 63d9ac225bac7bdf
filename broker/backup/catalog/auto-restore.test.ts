import { expect, test } from "@jest/globals";
import type { TopicId } from "#base/ids.ts";
import type { PointRef } from "#contract/backup.ts";
import { type BackupSearch, findOwnBackup } from "./auto-restore.ts";
import { failureOf } from "./backup-error.ts";
import { listBackups } from "./backups.ts";
import { newerBackupOf } from "./lineage.ts";
import { entryOf, runOf, WrittenBackup } from "./testing/written-backup.ts";

class Bucket extends WrittenBackup {
  /** Writes a restore point of `CLUSTER-ID` or `CLUSTER-ID/GENERATION`. */
  async write(
    id: string,
    { ancestors = [] as PointRef[], name = "main", isEmpty = false, isPartial = false } = {},
  ): Promise<PointRef> {
    const [clusterId, generation] = id.split("/");
    const written = new WrittenBackup({ clusterId, generation, beside: this });
    const entry = entryOf(isEmpty ? [] : [runOf([0, 1], [0, 0])]);
    return written.backup.refOf(await written.point([entry], { isPartial, metadata: { name, ancestors } }));
  }

  async choice(search: Partial<BackupSearch> = {}): Promise<string | undefined> {
    const { store, clock } = this;
    const found = findOwnBackup(store, {
      clock,
      cluster: { name: "main" },
      quietMs: 5000,
      onWait: () => {},
      ...search,
    }).then(
      (target) => target?.clusterId,
      (error: unknown) => `${failureOf(error)?.reason}: ${failureOf(error)?.message}`,
    );
    await clock.advance(0);
    await clock.advance(6000);
    return found;
  }
}

test("follows restores and generations, also after a restore of an earlier time", async () => {
  const bucket = new Bucket();
  const first = await bucket.write("z");
  await bucket.write("z");
  const second = await bucket.write("b", { ancestors: [first] });
  expect(await bucket.choice()).toBe("b/aa");
  for (const id of ["c/ff", "c/00"]) await bucket.write(id, { ancestors: [second, first] });
  expect(await bucket.choice()).toBe("c/00");
});

test("skips other names, empty clusters and an interrupted restore", async () => {
  const bucket = new Bucket();
  await bucket.write("other", { name: "other" });
  expect(await bucket.choice()).toBeUndefined();
  const first = await bucket.write("a");
  for (const id of ["empty", "a/bb"]) await bucket.write(id, { isEmpty: true });
  await bucket.write("interrupted", { ancestors: [first], isPartial: true });
  expect(await bucket.choice()).toBe("a/aa");
  expect(await bucket.choice({ cluster: { name: "main", namespace: "staging" } })).toBeUndefined();
});

test.each(["an unrelated cluster", "a second restore", "the source"])("stops if %s has records too", async (who) => {
  const bucket = new Bucket();
  const ancestors = [await bucket.write("a")];
  await bucket.write("b", { ancestors });
  await bucket.write(who === "the source" ? "a" : "c", who === "a second restore" ? { ancestors } : {});
  expect(await bucket.choice()).toMatch(/^ClusterIdRequired: .* b \(main, until \S+, 0.01 MiB, restored from a\)$/);
});

test("an explicit restore applies once, and is then followed by its descendants", async () => {
  const bucket = new Bucket();
  const point = await bucket.write("a");
  await bucket.write("unrelated");
  const requested = { target: { clusterId: "a" }, point };
  expect(await bucket.choice({ requested })).toBeUndefined();
  await bucket.write("b", { ancestors: [point] });
  expect(await bucket.choice({ requested })).toBe("b/aa");
});

test.each(["the source has written since", "its successor is damaged"])(
  "a leftover cluster id stops the restore if %s",
  async (cause) => {
    const bucket = new Bucket();
    let point = await bucket.write("a");
    await bucket.write("b", { ancestors: [point] });
    if (cause === "the source has written since") point = await bucket.write("a");
    else bucket.store.remove(bucket.store.keys("b/backup/aa/metadata/")[0]!);
    const choice = (name?: string) => bucket.choice({ requested: { target: { clusterId: "a", name }, point } });
    expect(await choice()).toMatch(/^ClusterIdRequired: the backup b /);
    expect(await choice(point.pointId)).toBeUndefined();
  },
);

test("stops for a source that still writes, a damaged backup and an unreachable store", async () => {
  const bucket = new Bucket();
  const first = await bucket.write("a");
  expect(await bucket.choice({ onWait: () => void bucket.write("a") })).toMatch(/^SourceStillWriting/);
  await bucket.write("b", { ancestors: [first] });
  bucket.store.remove(bucket.store.keys("b/backup/aa/metadata/")[0]!);
  expect(await bucket.choice()).toMatch(/^ClusterIdRequired: .*damaged/);
  bucket.store.fail({ operation: "list" }, "Unavailable");
  expect(await bucket.choice()).toMatch(/^Unavailable/);
});

test("a backup whose name is unreadable is not taken for the cluster's own", async () => {
  const bucket = new Bucket();
  await bucket.write("tenant", { name: "other" });
  const partial = await bucket.write("tenant", { name: "other", isPartial: true });
  bucket.store.remove(`tenant/backup/aa/metadata/${partial.pointId}`);
  expect(await bucket.choice()).toMatch(/^ClusterIdRequired: .*may be another cluster's/);
});

test("an empty start under the same cluster id is warned of, and does not replace the earlier records", async () => {
  const bucket = new Bucket();
  await bucket.write("a");
  const newer = async (generation: string) =>
    newerBackupOf(await listBackups(bucket.store), { name: "main", ancestors: [], clusterId: "a", generation });
  await bucket.write("a/bb");
  expect(await newer("bb")).toBeUndefined();
  const topicId = "9".repeat(32) as TopicId;
  const topic = { topicId, name: "orders", config: {}, replicationFactor: 1, isTiered: false, partitionCount: 1 };
  const accidental = new WrittenBackup({ clusterId: "a", generation: "cc", beside: bucket });
  await accidental.point([{ ...entryOf([runOf([0, 1], [0, 0])]), topicId }], { metadata: { topics: [topic] } });
  expect(await newer("cc")).toMatchObject({ clusterId: "a" });
  expect(await bucket.choice()).toMatch(/^ClusterIdRequired: .* a\/cc .* a\/bb /);
});

test("a clock that was ahead does not cause an empty start", async () => {
  const bucket = new Bucket();
  const point = await bucket.point([entryOf([runOf([0, 1], [0, 0])])], { aheadMs: 3_600_000 });
  await bucket.write("c/bb", { ancestors: [bucket.backup.refOf(point)] });
  expect(await bucket.choice()).toMatch(/^ClusterIdRequired/);
});

test("a cluster is warned of newer records of its name, except those of its own lineage", async () => {
  const bucket = new Bucket();
  const first = await bucket.write("a");
  const second = await bucket.write("b", { ancestors: [first] });
  await bucket.write("b", { ancestors: [first] });
  await bucket.write("empty", { isEmpty: true });
  const backups = await listBackups(bucket.store);
  const newer = (...ancestors: PointRef[]) => newerBackupOf(backups, { name: "main", ancestors })?.clusterId;
  expect([newer(), newer(first), newer(second, first)]).toEqual(["b", "b", undefined]);
});
