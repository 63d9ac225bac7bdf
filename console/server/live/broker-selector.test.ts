import { beforeEach, expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { BrokerSelector } from "./broker-selector.ts";

const address = (port: number) => ({ host: "broker", port });
let clock: FakeClock;
let selector: BrokerSelector;
let asked: number[];

beforeEach(() => {
  clock = new FakeClock();
  selector = new BrokerSelector([address(1)], clock);
  selector.discover([1, 2, 3].map(address));
});

/** Resolves to the port that responded first, and when. A broker responds after its delay, fails, or stays silent. */
async function ask(brokers: Readonly<Record<number, number | Error>>): Promise<[port: number, afterMs: number]> {
  asked = [];
  const startMs = clock.monotonic();
  const result = selector
    .ask(({ port }) => {
      asked.push(port);
      const behaviour = brokers[port];
      if (Error.isError(behaviour)) return Promise.reject(behaviour);
      return new Promise<number>((resolve) => behaviour !== undefined && clock.after(behaviour, () => resolve(port)));
    })
    .then((port): [number, number] => [port, clock.monotonic() - startMs]);
  return (await Promise.all([result, clock.advance(5000)]))[0];
}

test("a broker that responds is the only one asked", async () => {
  expect([await ask({ 1: 10, 2: 1 }), asked]).toEqual([[1, 10], [1]]);
});

test("a dead broker is replaced at once", async () => {
  expect(await ask({ 1: new Error("refused"), 2: 10 })).toEqual([2, 10]);
});

test("a paused broker is replaced without waiting for its timeout, and is not asked again", async () => {
  expect(await ask({ 2: 10, 3: 10 })).toEqual([2, 410]);
  expect([await ask({ 2: 10 }), asked]).toEqual([[2, 10], [2]]);
});

test("brokers that are all slow are not all asked again", async () => {
  await ask({ 1: 900, 2: 900, 3: 900 });
  expect([await ask({ 1: 900, 2: 900, 3: 900 }), asked]).toEqual([[1, 900], [1]]);
});

test("if every broker fails, a permanent error is reported before others", async () => {
  const [lost, rejected] = [new Error("refused"), new TidemarkError("REFUSED", "authentication failed")];
  await expect(ask({ 1: lost, 2: lost, 3: lost })).rejects.toBe(lost);
  await expect(ask({ 1: lost, 2: rejected, 3: lost })).rejects.toBe(rejected);
});
