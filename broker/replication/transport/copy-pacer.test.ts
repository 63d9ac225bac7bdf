import { expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { CopyPacer, PACED_BYTES_PER_SECOND_MIN, PACED_FRAME_BYTES, PacedCopy } from "./copy-pacer.ts";

/** The bytes that are copied in one second of the fake clock. */
async function copiedBytes({ roundTripMs = 1, producedBytesPerMs = 0 }): Promise<number> {
  const clock = new FakeClock();
  const replica = { producedBytes: 0 };
  const [pacer, copy] = [new CopyPacer(clock, () => 1), new PacedCopy(replica)];
  let frames = 0;
  for (let ms = 0; ms < 1000; ms++) {
    replica.producedBytes += producedBytesPerMs;
    while (pacer.waitMs(copy) === 0) {
      const end = ++frames as Offset;
      pacer.onSent(copy, { bytes: PACED_FRAME_BYTES, end });
      clock.after(roundTripMs, () => pacer.onAck(copy, end));
    }
    await clock.advance(1);
  }
  return frames * PACED_FRAME_BYTES;
}

test("a copy slows down when its round trip grows, but keeps the minimum rate", async () => {
  const slowBytes = await copiedBytes({ roundTripMs: 200 });
  expect(slowBytes).toBeGreaterThanOrEqual(PACED_BYTES_PER_SECOND_MIN);
  expect(await copiedBytes({ roundTripMs: 1 })).toBeGreaterThan(4 * slowBytes);
});

test("a copy gains on a producer that is faster than the paced rate", async () => {
  expect(await copiedBytes({ roundTripMs: 200, producedBytesPerMs: 50_000 })).toBeGreaterThan(75e6);
});

test("pacing ends when clients stop, and resumes when they return", async () => {
  const clock = new FakeClock();
  let clientBytes = 1;
  const pacer = new CopyPacer(clock, () => clientBytes);
  expect(pacer.hasClients).toBe(true);
  await clock.advance(2000);
  expect(pacer.hasClients).toBe(false);
  clientBytes++;
  await clock.advance(250);
  expect(pacer.hasClients).toBe(true);
});
