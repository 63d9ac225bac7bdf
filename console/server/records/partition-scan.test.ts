import { beforeAll, describe, expect, jest, test } from "@jest/globals";
import { endMarker } from "#protocol/records/end-marker.ts";
import { offsetAfter } from "../../../client/consumer/fetched-records.ts";
import type { OffsetRange, RecordFilter, RecordRow } from "../../api/records.ts";
import { PartitionScan } from "./partition-scan.ts";
import { fetchFromLog, storedBatch } from "./testing/stored-log.ts";
import { JobRunner } from "./worker/job-runner.ts";
import type { ScanJob, Step } from "./worker/jobs.ts";

const runner = new JobRunner({ hasExternalRegistry: false, position: new Float64Array(2) }, () => Promise.reject());

// A job that exceeds its time slice ends early, and `read` would fetch the rest of its window again.
beforeAll(() => void jest.spyOn(performance, "now").mockReturnValue(0));

interface Reading {
  readonly isBackward: boolean;
  readonly limit?: number;
  readonly bytesMax?: number;
  readonly filter?: RecordFilter;
}

const scanJob = (windows: ScanJob["windows"], { isBackward, filter }: Reading): ScanJob => ({
  kind: "scan",
  topic: "t",
  filter: filter ?? null,
  isBackward,
  output: { columns: [] },
  isCommittedOnly: true,
  countsSurplus: false,
  windows,
});

const offsetsOf = (steps: readonly Step[]): number[] =>
  steps.flatMap(({ match }) => (match === null ? [] : [(match as RecordRow).offset]));

/** Reads as one request does, and stops after `limit` matches although more may be queued. */
async function read(log: readonly Buffer[], range: OffsetRange, reading: Reading) {
  const { isBackward, limit = Number.POSITIVE_INFINITY } = reading;
  const scan = new PartitionScan(range, { isBackward, span: 100, maxBytes: 16 * 1024 });
  const steps: Step[] = [];
  let [matches, fetches, fetchedBytes] = [0, 0, 0];
  while (matches < limit && (scan.needsFetch || scan.nextStep !== undefined)) {
    if (scan.nextStep !== undefined) {
      steps.push(scan.takeStep());
      if (steps.at(-1)!.match !== null) matches++;
      continue;
    }
    const piece = fetchFromLog(log, scan.nextFetch);
    fetches++;
    fetchedBytes += piece.batches.length;
    const window = scan.onResponse(piece, reading.bytesMax);
    if (window === "empty") throw new Error(`no batch at ${scan.nextFetch.offset}`);
    if (window === "partial") continue;
    const { scanned } = await runner.run(scanJob([{ ...window, matchesMax: 2 * limit }], reading));
    scan.onScanned(scanned[0]!.steps);
  }
  return { offsets: offsetsOf(steps), steps, remaining: scan.remaining, fetches, fetchedBytes };
}

const whole = (log: readonly Buffer[]): OffsetRange => ({ partition: 0, from: 0, to: offsetAfter(log.at(-1)!) });
const sizeOf = (log: readonly Buffer[]): number => log.reduce((sum, { length }) => sum + length, 0);

/** Batches of very different sizes, with small and huge gaps as compaction leaves them. */
function unevenLog(): { log: Buffer[]; offsets: number[] } {
  const [log, offsets] = [[] as Buffer[], [] as number[]];
  let next = 5;
  for (let at = 0; at < 150; at++) {
    const valueBytes = at % 50 === 20 ? 1_300_000 : [10, 300, 9000][at % 3]!;
    const count = valueBytes > 9000 ? 1 : 1 + ((at * 7) % 12);
    const values = Array.from({ length: count }, (_, n) => `${next + n}.`.padEnd(valueBytes));
    log.push(storedBatch(next, values, { compression: at % 4 === 1 ? "gzip" : "none" }));
    offsets.push(...values.map((_, n) => next + n));
    next += count + (at % 40 === 39 ? 50_000_000 : at % 5);
  }
  return { log, offsets };
}

describe.each([true, false])("with isBackward %s", (isBackward) => {
  const { log, offsets } = unevenLog();
  const inOrder = (some: readonly number[]): readonly number[] => (isBackward ? some.toReversed() : some);

  test("pages that continue each other list every record once, and count it once", async () => {
    const steps: Step[] = [];
    for (let range = whole(log); range.from < range.to;) {
      const page = await read(log, range, { isBackward, limit: 97 });
      steps.push(...page.steps);
      range = page.remaining;
    }
    expect(offsetsOf(steps)).toEqual(inOrder(offsets));
    expect(steps.reduce((sum, { tally }) => sum + tally.records, 0)).toBe(offsets.length);
  });

  test("smaller fetches list the same records, although some batches exceed them", async () => {
    const usual = await read(log, whole(log), { isBackward });
    const small = await read(log, whole(log), { isBackward, bytesMax: 64 * 1024 });
    expect(small.offsets).toEqual(inOrder(offsets));
    expect(small.fetches).toBeGreaterThan(usual.fetches);
  });

  test("a range may begin and end within batches", async () => {
    const range = { partition: 0, from: offsets[3]!, to: offsets[203]! };
    expect((await read(log, range, { isBackward })).offsets).toEqual(inOrder(offsets.slice(3, 203)));
  });

  test("a search counts the records and bytes of batches that it does not parse", async () => {
    const filter = { kind: "text", source: `${offsets[700]}.` } as const;
    const { offsets: found, steps } = await read(log, whole(log), { isBackward, filter });
    expect(found).toEqual([offsets[700]]);
    expect(steps.reduce((sum, { tally }) => sum + tally.records, 0)).toBe(offsets.length);
    expect(steps.reduce((sum, { tally }) => sum + tally.bytes, 0)).toBe(sizeOf(log));
  });

  test("records of aborted transactions, markers and unreadable batches are not listed", async () => {
    const transactional = { isTransactional: true, producer: { id: 7, epoch: 0, baseSequence: 0 } };
    const marker = (offset: number, isCommit: boolean): Buffer => {
      const batch = Buffer.from(endMarker({ producerId: 7, producerEpoch: 0, coordinatorEpoch: 0, isCommit }, 1));
      batch.writeBigInt64BE(BigInt(offset));
      return batch;
    };
    const batches = Buffer.concat([
      storedBatch(0, ["aborted"], transactional),
      marker(1, false),
      storedBatch(2, ["committed"], transactional),
      marker(3, true),
      storedBatch(4, ["a", "b"], { compression: "gzip" }).fill(0, 70),
      storedBatch(6, ["plain"]),
    ]);
    const pieces = [{ partition: 0, batches, aborted: [{ producerId: 7, firstOffset: 0 }] }];
    const steps: Step[] = [];
    for (let range = { partition: 0, from: 0, to: 7 }; range.from < range.to;) {
      const { scanned } = await runner.run(scanJob([{ ...range, pieces, matchesMax: 10 }], { isBackward }));
      steps.push(...scanned[0]!.steps);
      range = { ...range, [isBackward ? "to" : "from"]: steps.at(-1)!.reached };
    }
    expect(offsetsOf(steps)).toEqual(inOrder([2, 6]));
    expect(steps.flatMap(({ notes }) => notes)).toEqual([
      expect.stringMatching(/^the batch with offsets 4 to 5 of partition 0 cannot be read: cannot decompress/),
    ]);
  });
});

test("reading backward fetches little more than the log holds", async () => {
  const values = Array.from({ length: 40 }, () => "x".repeat(400));
  const log = Array.from({ length: 1000 }, (_, at) => storedBatch(40 * at, values));
  const filter = { kind: "text", source: "needle" } as const;
  expect((await read(log, whole(log), { isBackward: true, filter })).fetchedBytes).toBeLessThan(1.25 * sizeOf(log));
});

test("reading backward crosses a billion compacted offsets in a few fetches", async () => {
  const log = [storedBatch(0, ["old"]), storedBatch(1e9, ["new"])];
  const { offsets, fetches } = await read(log, whole(log), { isBackward: true });
  expect(offsets).toEqual([1e9, 0]);
  expect(fetches).toBeLessThan(12);
});

test("a small partition is expected to return its size, not that of the fetch", () => {
  const log = Array.from({ length: 10 }, (_, offset) => storedBatch(offset, ["value"]));
  const scan = new PartitionScan(whole(log), { isBackward: true, span: 2, maxBytes: 16 * 1024 });
  expect(scan.expectedBytes).toBe(16 * 1024);
  scan.onResponse(fetchFromLog(log, scan.nextFetch));
  expect(scan.expectedBytes).toBe(Buffer.concat(log).length);
});

test("a record that a fetch with read_committed returns after its last stable offset is not pending", async () => {
  const batches = storedBatch(0, ["a"], { producer: { id: 1, epoch: 0, baseSequence: 0 }, isTransactional: true });
  const pieces = [{ partition: 0, batches, aborted: [], lastStableOffset: 0 }];
  const window = { partition: 0, from: 0, to: 1, pieces, matchesMax: 1 };
  const { scanned } = await runner.run(scanJob([window], { isBackward: false }));
  expect(scanned[0]!.steps[0]!.match).toMatchObject({ transaction: "committed" });
});
