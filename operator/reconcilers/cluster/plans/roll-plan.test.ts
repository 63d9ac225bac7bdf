import { describe, expect, test } from "@jest/globals";
import { brokerId, partitionIndex } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import {
  brokerWith,
  idOf,
  overviewWith,
  partitionWith,
  SLOW_DISK,
  tieringWith,
  topicWith,
} from "../../testing/fake-controls.ts";
import { type BrokerPod, brokerPodOf } from "../observation/pods.ts";
import { planRoll, type RollInput } from "./roll-plan.ts";

const OLD = "r1";
const NEW = "r2";
const NOW_MS = 1_000_000;

const podWith = (broker: number, different: Partial<BrokerPod> = {}): BrokerPod => ({
  broker,
  name: `shop-broker-${broker}`,
  uid: `u${broker}`,
  revision: OLD,
  isReady: true,
  isTerminating: false,
  owner: null,
  isRunning: true,
  waitsFor: null,
  waitsMessage: "",
  waitsSinceMs: 0,
  restarts: 0,
  ended: null,
  node: "n1",
  labels: {},
  hostIp: "10.1.0.1",
  podIp: "10.0.0.1",
  image: "tidemark:1",
  configHash: undefined,
  kubectlRestart: null,
  certificates: null,
  hasBrokerLabel: true,
  ...different,
});

interface NamedPartition {
  readonly name: string;
  readonly row: PartitionRow;
}

function overviewOf(partitions: readonly NamedPartition[], pods: readonly BrokerPod[]) {
  const rows = partitions.map(({ name, row }, index) => {
    const [topic = "", number] = name.split("-");
    return { ...row, topic, topicId: idOf(String(index + 1)), partition: partitionIndex(Number(number)) };
  });
  return overviewWith({
    brokers: pods.map(({ broker, node }) => brokerWith(broker, { node })),
    topics: rows.map(({ topic: name, topicId }) => topicWith({ name, topicId })),
    partitions: rows,
  });
}

const named = (
  name: string,
  isr: readonly number[],
  different: Parameters<typeof partitionWith>[0] = {},
): NamedPartition => ({
  name,
  row: partitionWith({ isr: isr.map(brokerId), ...different }),
});
const whole = named("orders-0", [0, 1, 2]);

const roll = ({
  pods = [0, 1, 2].map((broker) => podWith(broker)),
  partitions = [whole],
  ...different
}: Partial<RollInput> & { partitions?: readonly NamedPartition[] | null } = {}) =>
  planRoll({
    pods,
    brokers: [0, 1, 2],
    updateRevision: NEW,
    status: partitions === null ? null : overviewOf(partitions, pods),
    alive: new Set([0, 1, 2]),
    leads: new Map([
      [0, 5],
      [1, 0],
      [2, 1],
    ]),
    hasPreviousTemplate: true,
    astray: new Set(),
    holds: new Map(),
    newAddresses: [],
    awaitingNodes: new Set(),
    restartsNodes: false,
    mayBlameTemplate: () => true,
    wasRolling: false,
    nowMs: NOW_MS,
    ...different,
  });

const replaced = (plan: ReturnType<typeof planRoll>) =>
  plan.kind === "replace" ? plan.pods.map(({ broker }) => broker) : plan.kind;
const renewed = (broker: number, different: Partial<BrokerPod> = {}) =>
  podWith(broker, { revision: NEW, ...different });
const pods = (...list: BrokerPod[]) => ({ pods: list });

describe("a roll", () => {
  test("begins with the broker that leads the fewest partitions, one at a time", () => {
    expect(replaced(roll())).toEqual([1]);
  });

  test("pauses while a restarted broker has no OAuth keys, and restarts only brokers that have none to lose", () => {
    const keyless = (...ids: number[]) => ({
      status: overviewWith({
        brokers: [0, 1, 2].map((id) => brokerWith(id, ids.includes(id) ? { lacksOauthKeys: true } : {})),
      }),
    });
    const begun = pods(podWith(0), renewed(1), podWith(2));
    expect(roll({ ...begun, ...keyless(1) })).toMatchObject({ kind: "wait", reason: "WaitingForBroker" });
    expect(replaced(roll({ ...begun, ...keyless() }))).toEqual([2]);
    expect(replaced(roll({ ...begun, ...keyless(0, 1) }))).toEqual([0]);
  });

  test("pauses while a restarted broker cannot use the object store that the other brokers can use", () => {
    const location = "s3://history";
    const failure = { reason: "AccessDenied", message: "" };
    const failing = (...ids: number[]) => ({
      status: overviewWith({
        tiering: tieringWith({ location }),
        brokers: [0, 1, 2].map((id) =>
          brokerWith(id, { objectStore: { location, ...(ids.includes(id) && { failure }) } }),
        ),
      }),
    });
    const begun = pods(podWith(0), renewed(1), podWith(2));
    expect(roll({ ...begun, ...failing(1) })).toMatchObject({ kind: "wait", reason: "WaitingForBroker" });
    expect(replaced(roll({ ...begun, ...failing(0) }))).toEqual([2]);
    expect(replaced(roll({ ...begun, ...failing(0, 1, 2) }))).toEqual([2]);
  });

  test("is not blocked by a partition that waits for the object store", () => {
    const partitions = [named("orders-0", [0], { awaitsStore: true })];
    expect(replaced(roll({ ...pods(podWith(0), renewed(1), renewed(2)), partitions }))).toEqual([0]);
  });

  test("is over when every pod has the newest revision", () => {
    expect(roll(pods(renewed(0), renewed(1), renewed(2))).kind).toBe("upToDate");
  });

  test("goes on until the last broker is back in every ISR", () => {
    const list = (last: Partial<BrokerPod>) => pods(renewed(0), renewed(1), renewed(2, last));
    const tail = { wasRolling: true };
    expect(roll({ ...tail, pods: [renewed(0), renewed(1)] })).toMatchObject({ kind: "wait", reason: "Rolling" });
    const behind = [named("orders-0", [0, 1])];
    expect(roll({ ...tail, ...list({ isReady: false }), partitions: behind })).toMatchObject({
      reason: "Rolling",
      message: expect.stringContaining("orders-0"),
    });
    expect(roll({ ...tail, ...list({}), partitions: behind })).toMatchObject({ reason: "Rolling" });
    expect(roll({ ...tail, ...list({}) }).kind).toBe("upToDate");
    expect(roll({ ...list({ isReady: false }), partitions: behind }).kind).toBe("upToDate");
  });

  test("does not go on for ever when the last broker is lost", () => {
    const last = renewed(2, { isReady: false, waitsSinceMs: NOW_MS - 60_000 });
    const input = { ...pods(renewed(0), renewed(1), last), alive: new Set([0, 1]), wasRolling: true };
    expect(roll(input)).toMatchObject({ kind: "wait", reason: "WaitingForBroker" });
  });

  test("takes brokers whose address has changed, in their turn, and only when they are back", () => {
    const all = pods(renewed(0), renewed(1), renewed(2));
    expect(replaced(roll({ ...all, astray: new Set([2]) }))).toEqual([2]);
    const starting = pods(renewed(0), renewed(1), renewed(2, { isReady: false }));
    expect(roll({ ...starting, astray: new Set([0]) }).kind).toBe("wait");
  });

  test("waits until the StatefulSet controller has seen the template", () => {
    expect(roll({ updateRevision: null })).toMatchObject({ kind: "wait", reason: "Rolling" });
  });

  test("waits while the broker before is away, starts, or catches up, and names what it lacks", () => {
    expect(roll({ ...pods(podWith(0), podWith(2)), brokers: [0, 1, 2] })).toMatchObject({ reason: "WaitingForBroker" });
    expect(roll(pods(podWith(0), renewed(1, { isReady: false }), podWith(2)))).toMatchObject({
      kind: "wait",
      reason: "WaitingForBroker",
    });
    const behind = roll({
      ...pods(podWith(0), renewed(1, { isReady: false }), podWith(2)),
      partitions: [named("orders-0", [0, 2])],
    });
    expect(behind).toMatchObject({ kind: "wait", reason: "WaitingForISR" });
    expect(behind).toMatchObject({ message: expect.stringContaining("orders-0") });
  });

  test("waits for partitions of the next broker, however ready everybody says to be", () => {
    const plan = roll({ ...pods(podWith(0), renewed(1), podWith(2)), partitions: [named("orders-0", [0, 2])] });
    expect(plan).toMatchObject({ kind: "wait", reason: "WaitingForISR" });
  });

  test("is not held by partitions that neither the next broker nor those before it host", () => {
    const elsewhere = named("other-0", [0], { replicas: [0].map(brokerId), minIsr: 1 });
    const behind = named("far-0", [0], { replicas: [0, 7].map(brokerId), minIsr: 1 });
    expect(replaced(roll({ partitions: [whole, elsewhere, behind] }))).toEqual([1]);
  });

  test("never takes a partition below its min ISR where there is another way", () => {
    const tight = named("tight-0", [0, 1, 2], { minIsr: 3 });
    // Three of three are needed: it will never be better than now.
    expect(replaced(roll({ partitions: [tight] }))).toEqual([1]);
    const moving = named("moving-0", [1, 2], {
      replicas: [0, 1, 2].map(brokerId),
      adding: [brokerId(0)],
      isr: [1, 2].map(brokerId),
      minIsr: 2,
    });
    expect(roll({ partitions: [moving] })).toMatchObject({ kind: "wait", reason: "WaitingForISR" });
  });

  test("restarts no broker while the controller is not active", () => {
    expect(roll({ partitions: null, alive: new Set() })).toMatchObject({ kind: "wait", reason: "WaitingForISR" });
  });

  test("waits for a broker that is shutting down", () => {
    expect(roll(pods(podWith(0), podWith(1, { isTerminating: true }), podWith(2)))).toMatchObject({ kind: "wait" });
  });
});

describe("a broker that is not ready on an old template", () => {
  test("is replaced first and at once, whoever else is out of sync", () => {
    const plan = roll({
      ...pods(podWith(0, { isReady: false, isRunning: false, waitsFor: "ImagePullBackOff" }), podWith(1), podWith(2)),
      partitions: [named("orders-0", [1, 2])],
      alive: new Set([1, 2]),
    });
    expect(replaced(plan)).toEqual([0]);
  });

  test("goes together with all others that serve nobody", () => {
    const down = [0, 1, 2].map((broker) => podWith(broker, { isReady: false, isRunning: false }));
    expect(replaced(roll({ ...pods(...down), alive: new Set(), partitions: null }))).toEqual([0, 1, 2]);
  });

  test("stays while a partition needs it", () => {
    const plan = roll({
      ...pods(podWith(0, { isReady: false }), podWith(1), podWith(2)),
      partitions: [named("orders-0", [0, 1])],
    });
    expect(plan.kind).toBe("wait");
  });
});

describe("a first broker that does not come back", () => {
  const broken = renewed(1, {
    isReady: false,
    isRunning: false,
    waitsFor: "ImagePullBackOff",
    waitsMessage: "image x",
  });

  test("has the template put back", () => {
    expect(roll(pods(podWith(0), broken, podWith(2)))).toMatchObject({
      kind: "rollback",
      message: expect.stringContaining("ImagePullBackOff (image x)"),
    });
  });

  test("is given time, because what troubles it may pass: more for a node, none for a mistake", () => {
    const hopeless = (waitsFor: string, forMs: number, restarts = 0) => {
      const waitsSinceMs = NOW_MS - forMs;
      const pod = renewed(1, { isReady: false, isRunning: false, waitsFor, waitsSinceMs, restarts });
      return roll(pods(podWith(0), pod, podWith(2))).kind === "rollback";
    };
    expect([hopeless("ImagePullBackOff", 59_000), hopeless("ImagePullBackOff", 60_000)]).toEqual([false, true]);
    expect([hopeless("Unschedulable", 60_000), hopeless("Unschedulable", 300_000)]).toEqual([false, true]);
    expect([hopeless("CrashLoopBackOff", 90_000, 1), hopeless("CrashLoopBackOff", 90_000, 3)]).toEqual([false, true]);
    expect(hopeless("InvalidImageName", 0)).toBe(true);
    expect(hopeless("ContainerCreating", 900_000)).toBe(false);
  });

  test.each(["ContainerCreating", "Unschedulable"])("is not reported as such while it is briefly %s", (waitsFor) => {
    const starting = renewed(1, { isReady: false, isRunning: false, waitsFor, waitsSinceMs: NOW_MS - 1000 });
    const message = `Broker 1 (pod shop-broker-1) is waiting to start: ${waitsFor}.`;
    expect(roll(pods(podWith(0), starting, podWith(2)))).toMatchObject({ kind: "wait", message });
  });

  test("is waited for while it runs, because it may recover for hours", () => {
    expect(roll(pods(podWith(0), renewed(1, { isReady: false }), podWith(2))).kind).toBe("wait");
  });

  test("is waited for when another broker has come back with that template, or there is no other", () => {
    expect(roll(pods(podWith(0), broken, renewed(2))).kind).toBe("wait");
    expect(roll({ ...pods(podWith(0), broken, podWith(2)), hasPreviousTemplate: false }).kind).toBe("wait");
  });
});

describe("a roll with several brokers on each node", () => {
  const brokers = [0, 1, 2, 3, 4, 5];
  const on = (...replicas: number[]) => named("orders-0", replicas, { replicas: replicas.map(brokerId) });
  const next = (done: readonly number[], partitions: readonly NamedPartition[]) => {
    const all = brokers.map((id) => (done.includes(id) ? renewed : podWith)(id, { node: `n${Math.floor(id / 2)}` }));
    return replaced(roll({ pods: all, brokers, alive: new Set(brokers), partitions, restartsNodes: true }));
  };

  test("tries the template on one broker, then restarts a node's brokers together", () => {
    const apart = [on(0, 2, 4), on(1, 3, 5)];
    expect(next([], apart)).toEqual([5]);
    expect(next([4, 5], apart)).toEqual([2, 3]);
  });

  test("restarts them one by one where a partition would fall below its min ISR", () => {
    expect(next([4, 5], [on(0, 2, 3)])).toEqual([3]);
    expect(next([4, 5], [on(0, 2, 3, 4)])).toEqual([2, 3]);
  });

  test("does not count on a replica that is about to leave its partition", () => {
    const { row } = on(0, 2, 3, 4);
    const handingOver = { ...row, adding: [brokerId(0)], removing: [brokerId(4)], leader: brokerId(4) };
    expect(next([4, 5], [{ name: "orders-0", row: handingOver }])).toEqual([3]);
  });

  test("leaves a broker running whose partition lacks a replica", () => {
    expect(next([4, 5], [named("orders-0", [1, 2])])).toEqual([3]);
  });
});

describe("a sidecar that keeps exiting", () => {
  function failing(broker: number, revision: string): BrokerPod {
    const containerStatuses = [
      { name: "agent", ready: false, restartCount: 3, state: { terminated: { exitCode: 1, containerID: "a" } } },
      { name: "broker", ready: true, state: { running: {} } },
    ];
    const metadata = { name: `shop-broker-${broker}`, labels: { "controller-revision-hash": revision } };
    return brokerPodOf({ apiVersion: "v1", kind: "Pod", metadata, status: { containerStatuses } })!;
  }

  test("fails the roll that adds it", () => {
    expect(roll({ pods: [podWith(0), failing(1, NEW), podWith(2)] })).toEqual({
      kind: "rollback",
      message: "Sidecar agent of pod shop-broker-1 is not running: CrashLoopBackOff (exit code 1).",
    });
  });

  test("in every pod is replaced one broker at a time", () => {
    const beside = (pod: BrokerPod): RollInput["pods"] => [failing(0, OLD), pod, failing(2, OLD)];
    expect(roll({ pods: beside(failing(1, OLD)) })).toMatchObject({ kind: "replace", pods: [{ broker: 1 }] });
    expect(roll({ pods: beside(podWith(1, { isReady: false, isTerminating: true })) }).kind).toBe("wait");
    expect(roll({ pods: beside(podWith(1, { isReady: false, revision: NEW })) }).kind).toBe("wait");
    expect(roll({ pods: beside(podWith(1, { revision: NEW })) })).toMatchObject({ pods: [{ broker: 2 }] });
  });
});

describe("a roll while broker 0 is demoted", () => {
  const statusOf = (isr: number[], replicas = [0, 1, 2]) =>
    overviewWith({
      brokers: [brokerWith(0, { demotion: SLOW_DISK }), brokerWith(1), brokerWith(2)],
      partitions: [partitionWith({ leader: brokerId(1), isr: isr.map(brokerId), replicas: replicas.map(brokerId) })],
    });
  const restarted = renewed(0, { isReady: false });

  test("restarts that broker first, also if it cannot rejoin an ISR that needs it", () => {
    expect(replaced(roll({ status: statusOf([1, 2]) }))).toEqual([0]);
    expect(replaced(roll({ status: statusOf([1], [0, 1]) }))).toEqual([0]);
  });

  test("does not restart it while another replica is out of sync", () => {
    expect(replaced(roll({ status: statusOf([0, 1]) }))).toBe("wait");
    expect(replaced(roll({ status: statusOf([1]) }))).toBe("wait");
  });

  test("then waits without a rollback, and names the demotion", () => {
    expect(roll({ status: statusOf([1, 2]), ...pods(restarted, podWith(1), podWith(2)) })).toMatchObject({
      kind: "wait",
      message: expect.stringContaining("waits for broker 0, which is demoted because its disk is slow"),
    });
  });

  test("continues if the broker has no replicas", () => {
    expect(replaced(roll({ status: statusOf([1, 2], [1, 2]), ...pods(renewed(0), podWith(1), podWith(2)) }))).toEqual([
      1,
    ]);
  });

  test("ends although the broker stays out of the ISR", () => {
    const all = pods(restarted, renewed(1), renewed(2));
    expect(roll({ status: statusOf([1, 2]), wasRolling: true, ...all })).toEqual({ kind: "upToDate" });
  });
});
