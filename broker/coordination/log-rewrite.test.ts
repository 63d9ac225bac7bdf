import { describe, expect, jest, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { CoordinatorLog } from "./coordinator-log.ts";
import { LogRewrite } from "./log-rewrite.ts";

const term = { epoch: 0, may: () => true };

test("a log that takes no records says once that it is not rewritten, and is tried again each time", async () => {
  const clock = new FakeClock();
  const warnings: string[] = [];
  let attempts = 0;
  const replica = {
    term,
    log: { logStart: 0, logEnd: 100 },
    writes: {
      whenReleased: (act: () => void) => act(),
      append() {
        attempts++;
        return { kind: "refused", errorCode: kafkaErrors.NOT_ENOUGH_REPLICAS };
      },
    },
  } as never;
  const ports = {
    clock,
    logger: { ...silent, warn: (message: string) => warnings.push(message) },
    bytesMin: () => 1,
    deleteDelayMs: () => 0,
    standing: () => [{ key: Buffer.from("k"), value: Buffer.from("v") }],
  };
  const rewrite = new LogRewrite(ports, new CoordinatorLog(replica, clock, 0 as never), { replica, loadedBytes: 1000 });
  for (let request = 0; request < 3; request++) {
    rewrite.look();
    await clock.advance(1);
  }
  expect([attempts, warnings]).toEqual([3, ["coordinator log rewrite failed"]]);
});

test("a log whose first records were restored after the load is not rewritten", () => {
  const clock = new FakeClock();
  const log = { logStart: 50, logEnd: 100 };
  const replica = { term, log, writes: { whenReleased: () => {} } } as never;
  const ports = { clock, logger: silent, bytesMin: () => 1, deleteDelayMs: () => 0, standing: jest.fn(() => []) };
  const rewrite = new LogRewrite(ports, new CoordinatorLog(replica, clock, 0 as never), { replica, loadedBytes: 1000 });
  log.logStart = 0;
  rewrite.look();
  expect(ports.standing).not.toHaveBeenCalled();
});

describe("the old records of a rewritten log", () => {
  const SEGMENT_BYTES = 100_000_000;
  const DELAY_MS = 60_000;

  /** A log with the offsets 50 to 99, all outdated. */
  function rewritten(loadedBytes = SEGMENT_BYTES) {
    const clock = new FakeClock();
    const log = { logStart: 50, logEnd: 100 };
    const deleteRecords = (offset: number, _options: unknown, done: (errorCode: number) => void): void => {
      log.logStart = offset;
      done(0);
    };
    const atOnce = (done: (errorCode: number) => void): void => done(0);
    const writer = { appendedBytes: 0, inTurn: atOnce, whenAllCommitted: atOnce };
    const limits = { bytesMin: () => SEGMENT_BYTES, deleteDelayMs: () => DELAY_MS };
    const ports = { clock, logger: silent, standing: () => [], ...limits };
    const rewrite = new LogRewrite(ports, writer as never, { replica: { log, deleteRecords } as never, loadedBytes });
    rewrite.look();
    const append = (sizeBytes: number): void => {
      writer.appendedBytes += sizeBytes;
      log.logEnd++;
      rewrite.look();
    };
    return { clock, log, rewrite, append };
  }

  test("stay readable for the delay, and are then deleted without a further append", async () => {
    const { clock, log } = rewritten();
    await clock.advance(DELAY_MS - 1);
    expect(log.logStart).toBe(50);
    await clock.advance(1);
    expect(log.logStart).toBe(100);
  });

  test("are deleted early when the log has grown by another segment", () => {
    const { log, append } = rewritten();
    append(SEGMENT_BYTES - 1);
    expect(log.logStart).toBe(50);
    append(1);
    expect(log.logStart).toBe(100);
  });

  test("are deleted at once if earlier coordinators have left two segments, but only the first time", () => {
    const { log, append } = rewritten(2 * SEGMENT_BYTES);
    expect(log.logStart).toBe(100);
    append(SEGMENT_BYTES);
    expect(log.logStart).toBe(100);
  });

  test("are not deleted by a coordinator that was replaced during the delay", async () => {
    const { clock, log, rewrite } = rewritten();
    rewrite.stop();
    await clock.advance(DELAY_MS);
    expect(log.logStart).toBe(50);
  });

  test("are not deleted if repair has restored earlier records during the delay", async () => {
    const { clock, log } = rewritten();
    log.logStart = 0;
    await clock.advance(DELAY_MS);
    expect(log.logStart).toBe(0);
  });
});
