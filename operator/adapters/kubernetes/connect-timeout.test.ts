import { Socket } from "node:net";
import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { CONNECT_TIMEOUT_MS, limitConnect } from "./connect-timeout.ts";

function connecting(host: string): { clock: FakeClock; socket: Socket } {
  const clock = new FakeClock();
  const socket = Object.assign(new Socket(), { connecting: true }).on("error", () => {});
  limitConnect(clock, socket, host);
  return { clock, socket };
}

test.each(["10.96.0.1", "[fd00::1]"])("a handshake with %s that hangs is given up", async (host) => {
  const { clock, socket } = connecting(host);
  await clock.advance(CONNECT_TIMEOUT_MS - 1);
  expect(socket.destroyed).toBe(false);
  await clock.advance(1);
  expect(socket.destroyed).toBe(true);
});

test("neither name resolution nor an established connection is limited", async () => {
  const { clock, socket } = connecting("api.example.com");
  await clock.advance(10 * CONNECT_TIMEOUT_MS);
  socket.emit("lookup");
  await clock.advance(CONNECT_TIMEOUT_MS - 1);
  Object.assign(socket, { connecting: false }).emit("connect");
  await clock.advance(10 * CONNECT_TIMEOUT_MS);
  expect(socket.destroyed).toBe(false);
});
