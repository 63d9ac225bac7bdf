import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { WrittenBackup } from "../../broker/backup/catalog/testing/written-backup.ts";
import type { Identity } from "../local/cluster-file.ts";
import { planRestore } from "./restore-plan.ts";

const restore = mkdtempSync(path.join(tmpdir(), "tidemark-store-"));
const start = {
  directory: null,
  identity: null,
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
