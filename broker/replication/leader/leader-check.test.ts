import { describe, expect, test } from "@jest/globals";
import type { BrokerId } from "#base/ids.ts";
import { FakeClock, settle } from "#base/testing/fake-clock.ts";
import { Deadlines } from "../deadlines.ts";
import { encodeChecked } from "../transport/frames.ts";
import { LeaderCheck } from "./leader-check.ts";
import { TestCluster } from "../testing/test-cluster.ts";

/** Broker 1 leads; the test simulates its followers. */
function leader(electableReplicas: readonly number[], earlierChecks = 0) {
  const clock = new FakeClock();
  const asked: number[] = [];
  const state = { electableReplicas };
  const check = new LeaderCheck(
    { me: 1 as BrokerId, deadlines: new Deadlines(clock) },
    { electableReplicas: () => state.electableReplicas as BrokerId[], ask: (question) => asked.push(question) },
    earlierChecks,
  );
  const wait = (): (number | null)[] => {
    const outcome: (number | null)[] = [null];
    check.wait({ timeoutMs: 1000 }, (errorCode) => {
      outcome[0] = errorCode;
    });
    return outcome;
  };
  return {
    clock,
    check,
    asked,
    state,
    wait,
    answer: (broker: number, to: number) => check.answered(broker as BrokerId, to),
  };
}

describe("a leader check", () => {
  test("completes once every electable replica has responded to a check that was sent later", () => {
    const { asked, wait, answer } = leader([1, 2, 3]);
    const first = wait();
    const second = wait();
    const third = wait();
    expect(asked).toEqual([1]);
    answer(2, 1);
    expect(first).toEqual([null]);
    answer(3, 1);
    expect([first, second, third, asked]).toEqual([[0], [null], [null], [1, 2]]);
    answer(3, 2);
    answer(2, 2);
    expect([second, third, asked]).toEqual([[0], [0], [1, 2]]);
  });

  test.each([2 ** 31, 2 ** 32])("completes when its number reaches %d, but not by an older response", (limit) => {
    const { wait, answer } = leader([1, 2], limit - 2);
    const inFrame = (question: number): number =>
      Buffer.from(encodeChecked({ handle: 1, question }).subarray(-4)).readInt32BE();
    for (const question of [limit - 1, limit, limit + 1]) {
      const outcome = wait();
      answer(2, inFrame(question - 1));
      expect(outcome).toEqual([null]);
      answer(2, inFrame(question));
      expect(outcome).toEqual([0]);
    }
  });

  test("sends nothing when no other replica can lead", () => {
    const { asked, wait } = leader([1]);
    expect([wait(), asked]).toEqual([[0], []]);
  });

  test("waits for replicas that become electable meanwhile, but not for those that stop being electable", () => {
    const { state, check, wait, answer } = leader([1, 2]);
    const waiting = wait();
    state.electableReplicas = [1, 2, 3];
    answer(2, 1);
    expect(waiting).toEqual([null]);
    state.electableReplicas = [1, 2];
    check.review();
    expect(waiting).toEqual([0]);
  });

  test("that was abandoned leaves nothing that the next check would wait for", async () => {
    const { clock, state, asked, wait, answer } = leader([1, 2]);
    const late = wait();
    await clock.advance(1100);
    expect(late).toEqual([7]);
    state.electableReplicas = [1, 3];
    const next = wait();
    expect(asked).toEqual([1, 2]);
    answer(3, 2);
    expect(next).toEqual([0]);
  });

  test("fails when the leadership ends", () => {
    const { check, wait } = leader([1, 2]);
    const [first, second] = [wait(), wait()];
    check.end();
    expect([first, second]).toEqual([[6], [6]]);
  });
});

describe("a leader with real followers", () => {
  const started = async (): Promise<TestCluster> => {
    const cluster = new TestCluster([1, 2, 3], { minIsr: 2 });
    await cluster.start();
    await cluster.clock.advance(50);
    return cluster;
  };
  const ask = (cluster: TestCluster): (number | null)[] => {
    const outcome: (number | null)[] = [null];
    cluster.replica(1).checkLeader({ timeoutMs: 1000 }, (errorCode) => {
      outcome[0] = errorCode;
    });
    return outcome;
  };

  test("knows that it leads as long as they follow, also without a controller", async () => {
    const cluster = await started();
    const outcome = ask(cluster);
    await settle();
    expect(outcome).toEqual([0]);
  });

  test("does not confirm its leadership when another broker has replaced it without its knowledge", async () => {
    const cluster = await started();
    await cluster.elect(2, [2, 3], { late: [1] });
    const outcome = ask(cluster);
    await cluster.clock.advance(1100);
    expect([cluster.replica(1).isLeading, outcome]).toEqual([true, [7]]);
    const next = ask(cluster);
    await cluster.tellRow(1);
    expect([next, ask(cluster)]).toEqual([[6], [6]]);
  });

  test("repeats the check for a follower whose stream broke, but not for one that left the ISR", async () => {
    const cluster = await started();
    cluster.separate(1, 2);
    const first = ask(cluster);
    await settle();
    expect(first).toEqual([null]);
    cluster.join(1, 2);
    await cluster.clock.advance(500);
    expect(first).toEqual([0]);
    await cluster.kill(3);
    const second = ask(cluster);
    await settle();
    expect(second).toEqual([null]);
    await cluster.commit({ isr: [1, 2] as BrokerId[] });
    expect(second).toEqual([0]);
  });
});
