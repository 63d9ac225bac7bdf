import { afterEach, expect, test } from "@jest/globals";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { until } from "#testing/until.ts";
import { FakeBroker } from "../../controller/testing/cluster.ts";
import { StartTurns } from "./start-turns.ts";
import { SupervisedController } from "./supervised-controller.ts";
import { creationOf, QUIET_NETWORK } from "./testing/host.ts";
import { STANDSTILL_MS, ThreadRun } from "./thread-run.ts";
import { pingedClock } from "./thread-service.ts";

const clock = new FakeClock();
let control: SupervisedController;
afterEach(() => control?.stop());

/** Starts the controller of a large cluster in a real thread, and has a broker register. */
async function start(): Promise<FakeBroker> {
  const credentials = () => Promise.reject(new Error("this thread has its metadata in memory"));
  const thread = {
    program: new URL("./testing/faulty-thread.ts", import.meta.url),
    heapLimitBytes: 48 * 2 ** 20,
  };
  control = new SupervisedController(
    {
      clock,
      logger: silent,
      networkOf: () => QUIET_NETWORK,
      runIn: (_, ports, setup) => new ThreadRun({ ...ports, clock, credentials }, { ...setup, ...thread }),
    },
    { clusterId: "c", config: {}, tokens: ["t"], metadataOwner: null, size: { partitions: 50_000, brokers: 3 } },
    { cluster: { namespace: "prod", name: "shop" }, address: { host: "10.0.0.1", port: 8080 }, onBreakdown() {} },
  );
  control.start(new StartTurns(clock));
  return join();
}

async function join(): Promise<FakeBroker> {
  await control.opened;
  const broker = new FakeBroker(1);
  const [onExchange, onPost] = [control.onExchange.bind(control), control.onPost.bind(control)];
  broker.dial({ exchangeServer: { incarnation: "", onExchange, onPost } });
  await until(() => broker.registered !== null);
  return broker;
}

test("brokers, reconcilers and readers of the status reach a controller in its own thread", async () => {
  const broker = await start();
  const told: string[] = [];
  control.subscribe(({ topics }) => told.push(...topics));
  expect(await control.admin(creationOf("orders", 3001))).toMatchObject({ topics: [{ errorCode: 0 }] });
  await until(() => told.includes("orders") && JSON.stringify(broker.received).includes("orders"));
  expect((await control.read("topic", "orders"))?.partitions.count).toBe(3001);
  expect((await control.overview()).brokers).toMatchObject([{ id: 1, leads: 3001 }]);
  let text = "";
  for await (const piece of control.statusPieces() ?? []) text += piece;
  expect(JSON.parse(text).partitions).toHaveLength(3001);
});

test("a thread that runs out of heap, has a bug or stalls is replaced, and no caller waits for it", async () => {
  let broker = await start();
  for (const kind of ["outOfMemory", "bug", "standstill"]) {
    const answer = control.admin(creationOf(kind));
    while (kind === "standstill" && control.condition === "active") await clock.advance(STANDSTILL_MS / 10);
    expect(await answer).toMatchObject({ kind: "failed" });
    expect([control.breakdown?.kind, control.condition]).toEqual([kind, "starting"]);
    await until(() => !broker.isConnected);
    while (control.heap === null) await clock.advance(500);
    broker = await join();
  }
  expect(control.restarts).toEqual({ outOfMemory: 1, bug: 1, standstill: 1, requested: 0 });
});

test("a thread does not count the time in which the main thread passed no heartbeats on", () => {
  const pinged = pingedClock(clock);
  const startMs = pinged.monotonic();
  for (const pauseMs of [250, 60_000, 250]) {
    clock.jump(pauseMs);
    pinged.onPing();
  }
  expect(pinged.monotonic() - startMs).toBe(1250);
});
