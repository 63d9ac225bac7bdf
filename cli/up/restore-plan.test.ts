import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { DEFAULT_BACKUP_SETTINGS } from "#contract/backup.ts";
import { WrittenBackup } from "../../broker/backup/catalog/testing/written-backup.ts";
import type { Identity } from "../local/cluster-file.ts";
import { planRestore } from "./restore-plan.ts";

const restore = mkdtempSync(path.join(tmpdir(), "tidemark-store-"));
const start = {
  directory: null,
  identity: null,
  name: "main",
  store: null,
  backup: null,
  isSecured: true,
  isExplicitlyOpen: false,
  hasRestoreSpec: false,
  say: () => {},
};
let pointId: string;

beforeAll(async () => {
  const written = new WrittenBackup();
  pointId = (await written.point(undefined, { metadata: { isSecured: true } })).id;
  for (const key of written.store.keys()) {
    mkdirSync(path.dirname(path.join(restore, key)), { recursive: true });
    writeFileSync(path.join(restore, key), (await written.store.get(key))!);
  }
});

afterAll(() => rmSync(restore, { recursive: true }));

test("the restore point is selected once, and the same options mean it again without the source", async () => {
  const planned = (await planRestore({ restore, restoreTime: "-1s" }, start))!;
  expect(planned.target).toEqual({ clusterId: "c/aa", name: pointId });
  const done = { ...planned, target: { name: "expired" }, isDone: true };
  const again = { ...start, identity: { restore: done } as Identity };
  expect(await planRestore({ restore, restoreTime: "-1s" }, again)).toEqual(done);
  expect(await planRestore({}, again)).toEqual(done);
  await expect(planRestore({ restore }, again)).rejects.toThrow("was restored with other options");
});

test("a secured source becomes an open cluster only on request", async () => {
  const open = { ...start, isSecured: false };
  await expect(planRestore({ restore }, open)).rejects.toThrow("add --secure, or --allow-open");
  expect(await planRestore({ restore, allowOpen: true }, open)).toMatchObject({ allowOpen: true });
  expect(await planRestore({ restore }, { ...open, isExplicitlyOpen: true })).toMatchObject({ allowOpen: true });
});

test("an option of a restore is rejected without --restore", async () => {
  await expect(planRestore({ restoreTime: "-1h" }, start)).rejects.toThrow("--restore-time needs --restore");
});

test("a file with spec.restore does not start an empty cluster", async () => {
  await expect(planRestore({}, { ...start, hasRestoreSpec: true })).rejects.toThrow("add --restore");
});

const automatic = { autoRestore: true };
const withStore = (path: string) => ({
  ...start,
  store: { kind: "directory", path } as const,
  backup: DEFAULT_BACKUP_SETTINGS,
});

test("--auto-restore selects the backup of the cluster's name, unless a broker has data", async () => {
  const own = withStore(restore);
  expect(await planRestore(automatic, own)).toMatchObject({ source: own.store, target: { name: pointId } });
  expect(await planRestore(automatic, { ...own, name: "other" })).toBeNull();
  const directory = path.join(restore, "data");
  mkdirSync(path.join(directory, "broker-1", "lost+found"), { recursive: true });
  expect(await planRestore(automatic, { ...own, directory })).toMatchObject({ target: { name: pointId } });
  writeFileSync(path.join(directory, "broker-1", "meta.properties"), "");
  expect(await planRestore(automatic, { ...own, directory })).toBeNull();
  await expect(planRestore(automatic, start)).rejects.toThrow("needs --store and --backup");
});

test("--auto-restore does not take a bare mount point for an empty store", async () => {
  const own = withStore(path.join(restore, "mount"));
  await expect(planRestore(automatic, own)).rejects.toThrow("may not be mounted");
  mkdirSync(path.join(own.store.path, "c", "probes"), { recursive: true });
  await expect(planRestore(automatic, own)).rejects.toThrow("may not be mounted");
  writeFileSync(path.join(own.store.path, ".keep"), "");
  await expect(planRestore(automatic, own)).rejects.toThrow("may not be mounted");
  writeFileSync(path.join(own.store.path, "tidemark-store"), "");
  expect(await planRestore(automatic, own)).toBeNull();
});
