import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { BytePool } from "../../quotas/request-memory.ts";
import { HttpMemory, TRANSFER_MS_MAX } from "./http-memory.ts";

test("a full pool rejects new bodies, until it disconnects a client that is too slow", () => {
  const [clock, pool] = [new FakeClock(), new BytePool("http", 100)];
  const memory = new HttpMemory(pool, clock);
  const disconnected: string[] = [];
  const [slow, complete, next] = ["slow", "complete", "next"].map((name) => {
    const holding = memory.hold(() => disconnected.push(name));
    holding.beginTransfer();
    return holding;
  });
  expect([complete!.take(50), slow!.take(50), next!.take(10)]).toEqual([true, true, false]);
  complete!.endTransfer();
  clock.jump(TRANSFER_MS_MAX);
  expect([next!.take(10), disconnected]).toEqual([true, ["slow"]]);
  for (const holding of [slow, complete, next]) holding!.release();
  expect(pool.usedBytes).toBe(0);
});
