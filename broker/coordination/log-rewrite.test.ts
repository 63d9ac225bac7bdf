import { expect, jest, test } from "@jest/globals";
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
  const ports = { clock, logger: silent, bytesMin: () => 1, standing: jest.fn(() => []) };
  const rewrite = new LogRewrite(ports, new CoordinatorLog(replica, clock, 0 as never), { replica, loadedBytes: 1000 });
  log.logStart = 0;
  rewrite.look();
  expect(ports.standing).not.toHaveBeenCalled();
});
