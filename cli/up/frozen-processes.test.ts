import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { FrozenProcesses, type Watched } from "./frozen-processes.ts";

const POLL_INTERVAL_MS = 5000;

/** Two brokers; the second one can be frozen. Says which were ended. */
function site() {
  const clock = new FakeClock();
  const state = { isFrozen: true, isLost: true, ended: [] as number[] };
  const broker = (id: number): Watched => ({
    id,
    process: {
      pid: 100 + id,
      options: { name: `broker ${id}` } as Watched["process"]["options"],
      end: () => void state.ended.push(id),
    },
  });
  const brokers = [broker(0), broker(1)];
  const frozen = new FrozenProcesses(clock, {
    processes: () => brokers,
    answers: async ({ id }) => id === 0 || !state.isFrozen,
    lost: async () => new Set(state.isLost ? [1] : []),
    lookMsMax: 3 * POLL_INTERVAL_MS,
    say: () => {},
  });
  const pass = async (looks: number): Promise<void> => {
    for (let n = 0; n < looks; n++) {
      await clock.advance(POLL_INTERVAL_MS);
      await frozen.look();
    }
  };
  return { clock, state, pass };
}

test("a broker that answers nobody for half a minute is ended, so that its clients' sockets break", async () => {
  const { state, pass } = site();
  await pass(6);
  expect(state.ended).toEqual([]);
  await pass(1);
  expect(state.ended).toEqual([1]);
});

test("one that the controller hears, or that answered in between, is left alone", async () => {
  const heard = site();
  heard.state.isLost = false;
  await heard.pass(20);
  const slow = site();
  for (let n = 0; n < 4; n++) {
    await slow.pass(5);
    slow.state.isFrozen = false;
    await slow.pass(1);
    slow.state.isFrozen = true;
  }
  expect([heard.state.ended, slow.state.ended]).toEqual([[], []]);
});

test("a machine that slept ends nobody at its awakening", async () => {
  const { clock, state, pass } = site();
  await pass(3);
  await clock.advance(8 * 3_600_000);
  await pass(4);
  expect(state.ended).toEqual([]);
});
