import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { replicaLagOf } from "../waits/replica-lag.ts";
import { TestCluster } from "./testing/test-cluster.ts";

async function started() {
  const cluster = new TestCluster([1, 2, 3], { minIsr: 2 });
  await cluster.start();
  await cluster.clock.advance(50);
  return cluster;
}

const demote = (cluster: TestCluster, id: number) =>
  cluster.setBroker({ ...cluster.broker(id), demotion: { reason: "Requested", sinceMs: 0 } });

const slowPeersOf = (cluster: TestCluster, id: number) =>
  cluster
    .manager(id)
    .links()
    .map((link) => link.takeSample(cluster.clock.monotonic()))
    .flatMap(({ peer, waitMs }) => (waitMs >= 500 ? peer : []));

test("commits wait for a demoted follower exactly as long as it is in the ISR", async () => {
  const cluster = await started();
  demote(cluster, 3);
  cluster.log(3).isStalled = true;
  const outcome = cluster.produce(1, "a");
  await cluster.clock.advance(1000);
  expect(outcome.errorCode).toBeNull();
  await cluster.commit({ isr: [1, 2].map(brokerId) });
  expect([outcome.errorCode, cluster.proposals()]).toEqual([0, []]);
});

test("a leader proposes a demoted follower as soon as another ISR member begins to shut down", async () => {
  const cluster = await started();
  demote(cluster, 3);
  await cluster.commit({ isr: [1, 2].map(brokerId) });
  await cluster.clock.advance(60_000);
  expect([cluster.replica(1).leadership?.isSettled, cluster.proposals()]).toEqual([true, []]);
  cluster.setBroker({ ...cluster.broker(2), isShuttingDown: true });
  expect(cluster.proposals().map(({ isr }) => isr.map(({ broker }) => broker))).toEqual([[1, 2, 3]]);
});

test("a leader reports its wait for an ack while it lasts, and once more when it has ended", async () => {
  const cluster = await started();
  cluster.log(3).isStalled = true;
  cluster.produce(1, "a");
  await cluster.clock.advance(1000);
  expect(slowPeersOf(cluster, 1)).toEqual([3]);
  cluster.log(3).isStalled = false;
  cluster.log(3).write();
  await cluster.clock.advance(10);
  expect([slowPeersOf(cluster, 1), slowPeersOf(cluster, 1)]).toEqual([[3], []]);
});

test("a follower reports a leader that it cannot reach, and its backlog is not reported afterwards", async () => {
  const cluster = await started();
  cluster.separate(1, 3);
  await cluster.clock.advance(0);
  await cluster.commit({ isr: [1, 2].map(brokerId) });
  cluster.produce(1, "a");
  await cluster.clock.advance(31_000);
  expect(slowPeersOf(cluster, 3)).toEqual([1]);
  cluster.log(3).isStalled = true;
  cluster.join(1, 3);
  await cluster.clock.advance(2000);
  expect([slowPeersOf(cluster, 3), slowPeersOf(cluster, 1)]).toEqual([[], []]);
});

test("a leader counts the committed records that a demoted follower lacks", async () => {
  const cluster = await started();
  const lag = () => replicaLagOf(brokerId(3), cluster.manager(1).replicas());
  demote(cluster, 3);
  await cluster.commit({ isr: [1, 2].map(brokerId) });
  cluster.log(3).isStalled = true;
  for (const value of ["a", "b"]) cluster.produce(1, value);
  await cluster.clock.advance(50);
  expect(lag()).toEqual({ partitions: 1, records: 2 });
  cluster.log(3).write();
  await cluster.clock.advance(50);
  expect(lag()).toEqual({ partitions: 0, records: 0 });
});
