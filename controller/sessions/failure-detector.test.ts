import { expect, test } from "@jest/globals";
import type { Incarnation } from "#base/ids.ts";
import { FakeBroker, TestCluster } from "../testing/cluster.ts";

const fencedIn = ({ metadata }: TestCluster): number[] =>
  [...metadata.state.brokers.values()].filter(({ isFenced }) => isFenced).map(({ id }) => id);

test("a controller that is busy for most of a session timeout reports no broker as lost", async () => {
  const cluster = new TestCluster({ config: { "broker.session.timeout.ms": "1000" } });
  await cluster.start(3);
  await cluster.pass(500);
  for (const id of [2, 3]) cluster.broker(id).heartbeat();
  await cluster.clock.advance(0);
  cluster.clock.jump(500);
  // Its timers run before it reads the heartbeat of broker 1.
  await cluster.clock.advance(0);
  await cluster.pass(2000);
  expect(fencedIn(cluster)).toEqual([]);
});

test("when no heartbeat arrives, only brokers that respond to no probe are lost", async () => {
  const cluster = new TestCluster();
  await cluster.start(3);
  cluster.broker(3).process = "silent";
  await cluster.clock.advance(20_000);
  expect(fencedIn(cluster)).toEqual([3]);
});

test.each([
  { answers: "the announcement", probeMs: 60_000 },
  { answers: "probes slowly", probeMs: 1000, namesItself: false },
])("after a takeover a broker that answers $answers has more time to register", async (manner) => {
  const cluster = new TestCluster();
  await cluster.start(3);
  Object.assign(cluster.broker(1), manner);
  await cluster.controller.stop();
  cluster.controller = cluster.newController();
  await cluster.controller.start();
  for (const id of [2, 3]) cluster.broker(id).dial(cluster.controller);
  await cluster.pass(13_000);
  expect(fencedIn(cluster)).toEqual([]);
  await cluster.pass(4000);
  expect(fencedIn(cluster)).toEqual([1]);
});

test.each([
  { silentMs: 60_000, process: "silent", fencedAfter: [[], [1], [1]] },
  { silentMs: 1000, process: "silent", fencedAfter: [[], [], [1]] },
  { silentMs: 60_000, process: "answers", fencedAfter: [[], [], []] },
] as const)("$silentMs ms of silence before a takeover count unless the broker responds ($process)", async (given) => {
  const cluster = new TestCluster();
  await cluster.start(3);
  await cluster.controller.stop();
  cluster.broker(1).process = given.process;
  cluster.controller = cluster.newController();
  await cluster.controller.start();
  const { host, port } = cluster.broker(1).registration.http;
  cluster.controller.noteSilence([{ address: `${host}:${port}`, silentMs: given.silentMs }]);
  for (const id of [2, 3]) cluster.broker(id).dial(cluster.controller);
  const fencedAfter: number[][] = [];
  for (const stepMs of [400, 600, 2400]) {
    await cluster.pass(stepMs);
    fencedAfter.push(fencedIn(cluster));
  }
  expect(fencedAfter).toEqual(given.fencedAfter);
});

test.each([
  { who: "a new broker", id: 4, different: {}, fenced: [1, 4] },
  { who: "a restarted broker", id: 1, different: { incarnation: "1b" as Incarnation }, fenced: [1] },
  { who: "a reconnecting broker", id: 1, different: {}, fenced: [1] },
])("$who that dies while its registration is being committed is fenced", async ({ id, different, fenced }) => {
  let isReachable = true;
  const cluster = new TestCluster({ faults: { next: () => ({ kind: isReachable ? "none" : "unreachable" }) } });
  await cluster.start(3);
  cluster.broker(1).die();
  await cluster.pass(500);
  isReachable = false;
  const broker = await cluster.join(new FakeBroker(id, different));
  broker.die();
  await cluster.pass(50);
  isReachable = true;
  await cluster.pass(500);
  expect([fencedIn(cluster), cluster.ends]).toEqual([fenced, []]);
});
