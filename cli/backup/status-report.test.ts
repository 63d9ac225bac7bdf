import { expect, test } from "@jest/globals";
import type { BackupProgress } from "#contract/backup.ts";
import { backupLines } from "./status-report.ts";

const ageLineOf = (progress: Pick<BackupProgress, "ageMs" | "coveredMs">): string | undefined =>
  backupLines({
    ...{ settings: { windowMs: 60_000, intervalMs: 1000 }, waiting: null, conflict: null },
    progress: { generation: "a", window: null, ...progress },
  }).at(-1);

test("a damaged restore point does not count as backed up", () => {
  const verificationFailure = { reason: "BackupDamaged", message: "an object is missing" };
  const lines = backupLines({
    ...{ settings: { windowMs: 60_000, intervalMs: 1000 }, waiting: null, conflict: null },
    progress: { generation: "a", window: null, ageMs: 0, coveredMs: 1, verifiedMs: 1, verificationFailure },
  });
  expect(lines.slice(3)).toEqual(["  failing: an object is missing"]);
});

test("the age is a lower bound until the backup coordinator has confirmed a complete restore point", () => {
  expect(ageLineOf({ ageMs: 0, coveredMs: 1 })).toBe("  every change is backed up");
  expect(ageLineOf({ ageMs: 3000, coveredMs: 1 })).toMatch(/backed up: 3/);
  expect(ageLineOf({ ageMs: 3000 })).toMatch(/backed up: at least 3/);
});
