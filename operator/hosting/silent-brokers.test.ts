import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { SilentBrokers } from "./silent-brokers.ts";

function fixture() {
  const clock = new FakeClock();
  const listening = new Set(["up:1"]);
  const probed: string[] = [];
  const isListening = async (address: string): Promise<boolean> => probed.push(address) > 0 && listening.has(address);
  const brokers = new SilentBrokers({ clock, isListening });
  const probeRounds = async (count: number): Promise<void> => {
    for (let round = 0; round < count; round++) {
      brokers.probe(["up:1", "down:1"]);
      await clock.advance(1000);
    }
  };
  return { clock, listening, probed, brokers, probeRounds };
}

test("silent brokers are probed in every round, and the others rarely", async () => {
  const { probed, brokers, probeRounds } = fixture();
  await probeRounds(10);
  expect(brokers.list()).toEqual([{ address: "down:1", silentMs: 9000 }]);
  expect(probed.filter((address) => address === "up:1")).toHaveLength(2);
});

test("one accepted connection ends a silence", async () => {
  const { listening, brokers, probeRounds } = fixture();
  await probeRounds(5);
  listening.add("down:1");
  await probeRounds(1);
  expect(brokers.list()).toEqual([]);
});

test("time without probes is no evidence of silence", async () => {
  const { clock, brokers, probeRounds } = fixture();
  await probeRounds(5);
  await clock.advance(60_000);
  expect(brokers.list()).toEqual([]);
  await probeRounds(2);
  expect(brokers.list()).toEqual([{ address: "down:1", silentMs: 1000 }]);
});
