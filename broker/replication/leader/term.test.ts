import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { leaderEpoch, offset } from "#base/ids.ts";
import { TestCluster } from "../testing/test-cluster.ts";

const NOT_LEADER = { kind: "refused", errorCode: kafkaErrors.NOT_LEADER_OR_FOLLOWER };
let cluster: TestCluster;

beforeEach(async () => {
  cluster = new TestCluster([1, 2], { minIsr: 1 });
  await cluster.start();
});
afterEach(() => expect(cluster.failures).toEqual([]));

test("a term ends with its leader epoch, even at a re-election, and when its broker stops", async () => {
  const first = cluster.replica(1).term!;
  await cluster.elect(1, [1, 2]);
  const second = cluster.replica(1).term!;
  expect([first.isCurrent, first.isReady, first.may("write")]).toEqual([false, false, false]);
  expect([second.may("write"), cluster.replica(2).term]).toEqual([true, null]);
  await cluster.kill(1);
  expect(second.isCurrent).toBe(false);
});

test("a term outlasts the store check and a resignation, but prepares the log only during the check", async () => {
  await cluster.commit({ leaderEpoch: leaderEpoch(2), awaitsStore: true });
  const { term, lifecycle } = cluster.replica(1);
  const observe = async () => [term!.isCurrent, term!.may("write"), await term!.prepare(async () => "prepared")];
  expect(await observe()).toEqual([true, false, "prepared"]);
  await cluster.commit({ awaitsStore: undefined });
  expect(await observe()).toEqual([true, true, undefined]);
  lifecycle.apply("resign");
  expect(await observe()).toEqual([true, false, undefined]);
});

test("a term that ends during a load neither finishes it nor runs its queued steps", async () => {
  await cluster.commit({ leaderEpoch: leaderEpoch(2), awaitsRestore: true });
  const term = cluster.replica(1).term!;
  const election = Promise.withResolvers<void>();
  const running = term.prepare((log) => election.promise.then(() => log.finishLoad([], 0)));
  const queued = term.prepare(async () => "prepared");
  election.resolve(cluster.elect(1, [1, 2]));
  expect([await running, await queued, cluster.replica(1).state]).toEqual([false, undefined, "loading"]);
});

test("a leader that replicates a restore point rejects appends and reads", async () => {
  await cluster.commit({ leaderEpoch: leaderEpoch(2), awaitsRestore: true });
  const leader = cluster.replica(1);
  await leader.term!.prepare((log) => log.finishLoad([], 0));
  await cluster.commit({});
  expect([leader.state, cluster.replica(2).state]).toEqual(["replicatingRestore", "followingRestore"]);
  expect(cluster.append(1, "a")).toEqual(NOT_LEADER);
  expect(leader.read(offset(0), { maxBytes: 1, upTo: "logEnd" })).toMatchObject(NOT_LEADER);
  await cluster.commit({ awaitsRestore: undefined });
  expect([cluster.append(1, "a").kind, cluster.replica(2).state]).toEqual(["appended", "following"]);
});
