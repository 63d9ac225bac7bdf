import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { BytePool } from "../../quotas/request-memory.ts";
import { HttpMemory, SLOW_TRANSFER_MS } from "./http-memory.ts";

test("a full pool rejects new bodies, until it disconnects a client that has stalled", () => {
  const [clock, pool] = [new FakeClock(), new BytePool("http", 100)];
  const memory = new HttpMemory(pool, clock);
  const disconnected: string[] = [];
  const [slow, complete, next] = ["slow", "complete", "next"].map((name) => {
    const holding = memory.hold({ bytesRead: 0, destroy: () => disconnected.push(name) });
    holding.beginTransfer();
    return holding;
  });
  expect([complete!.take(50), slow!.take(50), next!.take(10)]).toEqual([true, true, false]);
  complete!.endTransfer();
  clock.jump(SLOW_TRANSFER_MS);
  expect([next!.take(10), disconnected]).toEqual([true, ["slow"]]);
  for (const holding of [slow, complete, next]) holding!.release();
  expect(pool.usedBytes).toBe(0);
});

test("slow clients that make progress keep half of a full pool", () => {
  const clock = new FakeClock();
  const memory = new HttpMemory(new BytePool("http", 100), clock);
  const disconnected: number[] = [];
  for (const [index, bytesRead] of [1, 25, 25, 25].entries()) {
    const socket = { bytesRead: 0, destroy: () => disconnected.push(index) };
    const holding = memory.hold(socket);
    holding.beginTransfer();
    holding.take(25);
    socket.bytesRead = bytesRead;
  }
  clock.jump(2 * SLOW_TRANSFER_MS);
  expect([memory.hold({ bytesRead: 0, destroy: () => {} }).take(50), disconnected]).toEqual([true, [0, 3]]);
});
