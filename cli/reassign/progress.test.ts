import { expect, test } from "@jest/globals";
import type { Progressing } from "../../client/admin/reassign-admin.ts";
import { ReassignProgress } from "./progress.ts";

const moving = (partition: number, missingBytes: number | null, totalBytes: number | null = 1000): Progressing => ({
  topic: "t",
  partition,
  replicas: [1, 2],
  adding: [1],
  removing: [2],
  cause: null,
  totalBytes,
  missingBytes,
});

test("moves go from what was missing at the first look to what is missing now", () => {
  const progress = new ReassignProgress([moving(0, 1000), moving(1, 1000)]);
  expect(progress.text(0)).toMatch(/^0 of 2 partitions \[ +\] +0 % {2}0 B of 2\.0 kB$/);
  progress.update([moving(0, 500), moving(1, 500)]);
  expect(progress.text(10)).toMatch(/^0 of 2 partitions \[#+ +\] +50 % {2}1\.0 kB of 2\.0 kB, 100 B\/s, 10 s left$/);
});

test("a partition that does not move any more is there", () => {
  const progress = new ReassignProgress([moving(0, 1000), moving(1, 400)]);
  progress.update([moving(0, 1000)]);
  expect(progress.text(0)).toMatch(/^1 of 2 partitions .* 50 % {2}1\.0 kB of 2\.0 kB$/);
  progress.update([]);
  expect(progress.text(10)).toMatch(/^2 of 2 partitions \[#+\] 100 % {2}2\.0 kB of 2\.0 kB, 140 B\/s$/);
});

test("new records add to the total, and no progress is shown once a size becomes unknown", () => {
  const progress = new ReassignProgress([moving(0, 1000)]);
  progress.update([moving(0, 1200, 1500)]);
  expect(progress.text(0)).toContain("300 B of 1.5 kB");
  progress.update([moving(0, null, null)]);
  expect(progress.text(10)).toBe("0 of 1 partitions; the size of 1 partition is unknown");
});

test("moves that copy nothing are counted by partitions", () => {
  const progress = new ReassignProgress([moving(0, 0, 0), moving(1, 0, 0)]);
  expect(progress.text(5)).toMatch(/^0 of 2 partitions .* 0 % /);
  progress.update([moving(1, 0, 0)]);
  expect(progress.text(5)).toMatch(/^1 of 2 partitions .* 50 % /);
});

test("a partition of unknown size does not count as copied", () => {
  const progress = new ReassignProgress([moving(0, 0), moving(1, null, null)]);
  expect(progress.text(0)).toBe("0 of 2 partitions; the size of 1 partition is unknown");
});
