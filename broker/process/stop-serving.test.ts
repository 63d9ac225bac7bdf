import { expect, test } from "@jest/globals";
import { sleep } from "#base/clock.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { CLIENT_CLOSE_MS_MAX, stopServing } from "./stop-serving.ts";

const STOP_MS = 60_000;

test.each([
  ["not for a listener that has closed", Promise.resolve(), STOP_MS],
  ["only briefly for a client that does not read", new Promise<void>(() => {}), STOP_MS + CLIENT_CLOSE_MS_MAX],
])("a shutdown waits for the broker, but %s", async (_, closed, expectedMs) => {
  const clock = new FakeClock();
  const startMs = clock.monotonic();
  const stopped = stopServing({ stop: () => sleep(clock, STOP_MS) }, [{ close: () => closed }], clock);
  const durationMs = stopped.then(() => clock.monotonic() - startMs);
  await clock.advance(2 * STOP_MS);
  expect(await durationMs).toBe(expectedMs);
});
