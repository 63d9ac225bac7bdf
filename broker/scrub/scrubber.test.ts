import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { logName } from "../storage/files/file-names.ts";
import { FOLDER, LogFixture } from "../storage/testing/log-fixture.ts";
import { Scheduler } from "../tasks/scheduler.ts";
import { Services } from "../tasks/services.ts";
import { Scrubber } from "./scrubber.ts";

const HOUR_MS = 3_600_000;

async function scrubbed(limits = { intervalMs: HOUR_MS, bytesPerSecondMax: 1e9 }) {
  const fixture = new LogFixture({ segmentBytes: 4000 });
  const { clock, disk } = fixture;
  const log = await fixture.open();
  for (let batch = 0; batch < 30; batch++) fixture.append(["x".repeat(1000)]);
  await Promise.all([log.flush(), clock.advance(1)]);
  const start = () => {
    const tasks = new Scheduler(clock);
    const options = { logs: () => [log], limits: () => limits, verifyDirectory: async () => {}, onBug: fail };
    const scrubber = new Scrubber({ clock, disk, logger: silent }, { ...options, tasks });
    scrubber.onSession();
    return Object.assign(new Services([scrubber, tasks]), { figures: scrubber.figures });
  };
  const flip = async (): Promise<void> => {
    const file = await disk.open(`${FOLDER}/${logName(log.segments[2]!.baseOffset)}`);
    await file!.write([Buffer.from("y")], 500);
  };
  return { log, disk, clock, limits, start, flip };
}

function fail(error: unknown): never {
  throw error;
}

test("the scrub finds damage that no client reads, once per interval", async () => {
  const { log, clock, start, flip } = await scrubbed();
  const { figures } = start();
  await clock.advance(HOUR_MS / 2);
  await flip();
  await clock.advance(HOUR_MS / 4);
  expect([figures.bytesRead, log.damage.ranges]).toEqual([log.sizeBytes, []]);
  await clock.advance(HOUR_MS / 2);
  expect(log.damage.ranges).toEqual([{ from: 6, to: 7 }]);
});

test("the scrub stays within its read rate limit, and a restart continues its pass", async () => {
  const { log, clock, start } = await scrubbed({ intervalMs: HOUR_MS, bytesPerSecondMax: 1024 });
  const first = start();
  await clock.advance(160_000);
  await first.close();
  expect(first.figures.bytesRead).toBeGreaterThan(0);
  expect(first.figures.bytesRead).toBeLessThan(log.sizeBytes);
  const second = start();
  await clock.advance(HOUR_MS / 2);
  expect(second.figures.bytesRead).toBeLessThan(log.sizeBytes);
  expect(first.figures.bytesRead + second.figures.bytesRead).toBeGreaterThanOrEqual(log.sizeBytes);
});

test("a segment that is truncated during its verification is verified again in the same pass", async () => {
  const { log, clock, start, flip } = await scrubbed({ intervalMs: HOUR_MS, bytesPerSecondMax: 1024 });
  await flip();
  const { figures } = start();
  const before = log.segments[0]!.sizeBytes + log.segments[1]!.sizeBytes;
  while (figures.bytesRead <= before) await clock.advance(500);
  await Promise.all([log.truncateTo(offset(8)), clock.advance(1)]);
  await clock.advance(HOUR_MS / 2);
  expect(log.damage.ranges).toEqual([{ from: 6, to: 7 }]);
});

test("a restart between two passes does not start a new one", async () => {
  const { clock, start } = await scrubbed();
  const first = start();
  await clock.advance(HOUR_MS / 4);
  await first.close();
  const second = start();
  await clock.advance(HOUR_MS / 4);
  expect(second.figures.bytesRead).toBe(0);
});

test("a disabled scrub reads nothing until it is enabled", async () => {
  const { log, clock, limits, start } = await scrubbed({ intervalMs: -1, bytesPerSecondMax: 1e9 });
  const scrubber = start();
  await clock.advance(HOUR_MS);
  expect(scrubber.figures).toEqual({ bytesRead: 0, verifiedAtMs: null });
  limits.intervalMs = HOUR_MS;
  scrubber.onSession();
  await clock.advance(HOUR_MS / 4);
  expect(scrubber.figures.bytesRead).toBe(log.sizeBytes);
});

test.each([
  ["a closed", 0],
  ["the active", -1],
])("the scrub truncates the file of %s segment that has grown", async (_, index) => {
  const { log, disk, clock, start } = await scrubbed();
  const { path, sizeBytes } = log.segments.at(index)!;
  await (await disk.open(path))!.write([Buffer.alloc(100, "y")], sizeBytes);
  start();
  await clock.advance(HOUR_MS / 2);
  expect([disk.contentOf(path)!.length, log.damage.ranges, log.logEnd]).toEqual([sizeBytes, [], 30]);
});

test("a segment file that has grown is synced before it is reopened", async () => {
  const fixture = new LogFixture();
  const { clock, disk } = fixture;
  const log = await fixture.open();
  fixture.append(["x"]);
  await clock.advance(1);
  const segment = log.segments[0]!;
  const written = log.repair.core.folder.shared.files.held(segment.path)!;
  await (await disk.open(segment.path))!.write([Buffer.from("y")], segment.sizeBytes);
  expect(written.isUnsynced).toBe(true);
  await log.verifySegment(segment, {});
  expect(written.isUnsynced).toBe(false);
});
