import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, offset } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { TestCluster } from "../testing/test-cluster.ts";

/** Broker 1 leads, and waits for the sync of one record. The fsync of broker `slow` returns at `finishSync`. */
async function waiting({ slow }: { slow: number }) {
  const cluster = new TestCluster([1, 2, 3], { minIsr: 2 });
  cluster.otherTopics.add(TRANSACTIONS_TOPIC);
  await cluster.start();
  await cluster.clock.advance(50);
  const finishSync = cluster.log(slow).stallSync();
  const codes: number[] = [];
  cluster.append(1, "a");
  cluster.replica(1).writes.whenSynced(offset(0), { timeoutMs: 5000 }, (code) => codes.push(code));
  await cluster.clock.advance(50);
  return { cluster, codes, finishSync };
}

describe("a wait for a sync", () => {
  test.each([1, 3])("ends only after broker %d has synced, and does not delay the commit", async (slow) => {
    const { cluster, codes, finishSync } = await waiting({ slow });
    expect([cluster.replica(1).highWatermark, codes]).toEqual([1, []]);
    finishSync();
    await settle();
    expect(codes).toEqual([0]);
  });

  test("continues on a follower's next stream", async () => {
    const { cluster, codes, finishSync } = await waiting({ slow: 3 });
    cluster.separate(1, 3);
    finishSync();
    await cluster.clock.advance(500);
    expect(codes).toEqual([]);
    cluster.join(1, 3);
    await cluster.clock.advance(500);
    expect(codes).toEqual([0]);
  });

  test("fails when the leader epoch ends", async () => {
    const { cluster, codes } = await waiting({ slow: 3 });
    await cluster.elect(2, [1, 2, 3]);
    expect(codes).toEqual([kafkaErrors.NOT_LEADER_OR_FOLLOWER]);
  });

  test.each([1, 2])("keeps a follower out of the ISR of leader %d until it has synced too", async (leader) => {
    const { cluster, codes, finishSync } = await waiting({ slow: 3 });
    cluster.fence(3, true);
    await cluster.commit({ isr: [1, 2] as BrokerId[] });
    expect(codes).toEqual([0]);
    if (leader !== 1) await cluster.elect(leader, [1, 2]);
    cluster.fence(3, false);
    await cluster.clock.advance(1000);
    expect(cluster.proposals()).toEqual([]);
    finishSync();
    await settle();
    expect(cluster.proposals().map(({ isr }) => isr.length)).toEqual([3]);
  });
});

test("in a cluster without transactions, a follower joins the ISR without a sync", async () => {
  const cluster = new TestCluster([1, 2, 3], { minIsr: 2 });
  await cluster.start();
  await cluster.clock.advance(50);
  cluster.log(3).stallSync();
  cluster.append(1, "a");
  await cluster.clock.advance(50);
  await cluster.elect(2, [1, 2]);
  await cluster.clock.advance(1000);
  expect(cluster.proposals().map(({ isr }) => isr.length)).toEqual([3]);
});
