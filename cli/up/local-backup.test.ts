import { expect, test } from "@jest/globals";
import type { Identity } from "../local/cluster-file.ts";
import { backupIdentityOf, backupSettingsOf } from "./local-backup.ts";

const store = { kind: "directory", path: "/store" } as const;
const backup = { windowMs: 60_000, intervalMs: 1000 };
const remembering = { identity: { objectStore: store, backup } as Identity, store: undefined };

test("options override the remembered settings, and --no-backup ends them", () => {
  expect(backupSettingsOf({}, { identity: null, store })).toBeNull();
  expect(backupSettingsOf({ backup: true }, { identity: null, store })).toEqual({
    windowMs: 86_400_000,
    intervalMs: 5000,
  });
  expect(backupSettingsOf({}, remembering)).toEqual(backup);
  expect(backupSettingsOf({ backupInterval: 200 }, remembering)).toEqual({ ...backup, intervalMs: 200 });
  expect(backupSettingsOf({ backup: false }, { ...remembering, store: false })).toBeNull();
});

test("--backup after --no-backup has the earlier window", () => {
  const once = backupIdentityOf(null, remembering.identity) as Identity;
  const identity = backupIdentityOf(null, once) as Identity;
  expect(backupSettingsOf({}, { identity, store })).toBeNull();
  expect(backupSettingsOf({ backup: true }, { identity, store })).toEqual(backup);
});

test.each([
  [{ backup: true }, { identity: null, store: undefined }, "--backup needs an object store"],
  [{ backupWindow: 1000 }, { identity: null, store }, "--backup-window needs --backup"],
  [{}, { ...remembering, store: false as const }, "add --no-backup"],
  [{ backupInterval: 120_000 }, remembering, "--backup-window (1m) must be at least --backup-interval (2m)"],
])("%j is rejected", (options, start, message) => {
  expect(() => backupSettingsOf(options, start)).toThrow(message);
});
