import { expect, test } from "@jest/globals";
import { sleep } from "#base/clock.ts";
import { brokerEpoch, brokerId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { Network } from "#ports/network.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import type { Following } from "../follower/following.ts";
import { LinkToLeader } from "./link-to-leader.ts";

/** A follower whose dials take `handshakeMs`, by the leader's host. */
function follower(handshakeMs: Readonly<Record<string, number>>) {
  const clock = new FakeClock();
  const leader = { host: "first" };
  const network: Network = {
    async exchange({ host }, _, { timeoutMs }) {
      const neededMs = handshakeMs[host] ?? Number.POSITIVE_INFINITY;
      await sleep(clock, Math.min(neededMs, timeoutMs));
      if (neededMs > timeoutMs) return { kind: "unreachable", reason: "timed out" };
      return { kind: "accepted", stream: streamPair()[0] };
    },
    probe: async () => ({ kind: "silent" }),
    post: async () => null,
  };
  const identity = { me: brokerId(2), clusterId: () => "test", brokerEpoch: () => brokerEpoch(1) };
  const addressOf = () => ({ host: leader.host, port: 8081 });
  const link = new LinkToLeader({ ...identity, clock, logger: silent, network, addressOf }, brokerId(1));
  link.follow({ isCopying: false } as Following);
  return { clock, leader, link };
}

test("a follower connects although every handshake takes longer than the first timeout", async () => {
  const { clock, link } = follower({ first: 1500 });
  await clock.advance(3000);
  expect(link.isConnected).toBe(true);
});

test("a follower dials a leader's new address without waiting for its dial to the old one", async () => {
  const { clock, leader, link } = follower({ second: 10 });
  await clock.advance(8000);
  leader.host = "second";
  link.onBrokers();
  await clock.advance(20);
  expect(link.isConnected).toBe(true);
});
