import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { SeededRandom } from "../harness/random.ts";
import { type CleanupHistory, compactionAnomalies, retentionAnomalies } from "./cleanup-check.ts";
import { DamagedByte } from "./damaged-byte.ts";
import { trendOf } from "./resources.ts";
import { areReplicasEqual } from "./stored-replicas.ts";

const written = ["a", "b", "a", "c"].map((key, offset) => ({ offset, key, value: String(offset) }));
const keeping = (...offsets: number[]): CleanupHistory => ({
  sent: new Map(written.map(({ key, value }) => [value, key])),
  acknowledged: written,
  finalRead: offsets.map((offset) => written[offset]!),
});

test("compaction may remove only superseded records", () => {
  expect(compactionAnomalies(keeping(1, 2, 3))).toEqual([]);
  expect(compactionAnomalies(keeping(0, 1, 3))).toEqual(["a=2 at 2 is lost"]);
});

test("retention may remove only the start of the log, up to its limit", () => {
  expect(retentionAnomalies(keeping(2, 3), 2)).toEqual([]);
  expect(retentionAnomalies(keeping(3), 2)).toEqual(["a=2 at 2 is lost"]);
  expect(retentionAnomalies(keeping(0, 2, 3), 2)).toEqual(["b=1 at 1 is lost"]);
});

test("a record at another offset than acknowledged is an anomaly", () => {
  const finalRead = [...written.slice(0, 3), { ...written[3]!, offset: 4 }];
  expect(compactionAnomalies({ ...keeping(), finalRead })).toEqual(["c=3 at 4 was not written there"]);
});

test("replicas may differ only in where they start, and only if their topic is tiered", () => {
  const verdicts = (...logs: string[]): boolean[] =>
    [false, true].map((isTiered) =>
      areReplicasEqual(
        logs.map((log) => Buffer.from(log)),
        { isTiered },
      ),
    );
  expect(verdicts("abc", "abc")).toEqual([true, true]);
  expect(verdicts("bc", "abc")).toEqual([false, true]);
  expect(verdicts("ab", "abc")).toEqual([false, false]);
});

test("warm-up and peaks are flat; steady growth of memory or file descriptors is not", () => {
  const isFlat = (megabytes: (at: number) => number, descriptors: (at: number) => number): boolean =>
    trendOf(
      Array.from({ length: 100 }, (_, at) => ({ residentBytes: megabytes(at) * 1e6, descriptors: descriptors(at) })),
    ).isFlat;
  const steady = (at: number): number => (at % 10 === 9 ? 300 : Math.min(100, 5 * at));
  const growing = (at: number): number => 100 + at;
  expect([isFlat(steady, steady), isFlat(growing, steady), isFlat(steady, growing)]).toEqual([true, false, false]);
});

test("a damaged byte is present until its file is repaired or deleted", () => {
  const directory = mkdtempSync(path.join(tmpdir(), "tidemark-chaos-"));
  const file = path.join(directory, "file");
  const intact = Buffer.from("the contents of a file that is longer than the context");
  writeFileSync(file, intact);
  const byte = DamagedByte.inflict(file, new SeededRandom(1, "test"))!;
  expect(readFileSync(file).filter((value, at) => value !== intact[at])).toHaveLength(1);
  expect(byte.isPresent).toBe(true);
  byte.undo();
  expect([byte.isPresent, readFileSync(file)]).toEqual([false, intact]);
  rmSync(directory, { recursive: true });
  expect(byte.isPresent).toBe(false);
});
