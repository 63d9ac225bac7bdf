import { afterEach, describe, expect, test } from "@jest/globals";
import type { BrokerId } from "#base/ids.ts";
import { TestCluster } from "./testing/test-cluster.ts";

let cluster: TestCluster;
const settle = () => cluster.clock.advance(50);
afterEach(() => expect(cluster.failures).toEqual([]));

describe("a leadership transfer with an ultimatum", () => {
  const name = () => ({ topicId: cluster.row.topicId, partition: cluster.row.partition, attempt: 1 });
  const said = () =>
    cluster.said.flatMap(({ message }) =>
      message.type === "handOverReady"
        ? `ready ${message.target}`
        : message.type === "handOverProgress"
          ? "progress"
          : [],
    );
  const asked = async () => {
    cluster = new TestCluster([1, 2, 3], { minIsr: 1 });
    await cluster.start();
    await settle();
    for (const id of [2, 3]) cluster.log(id).isStalled = true;
    cluster.append(1, "a", 1);
    const ultimatum = { remainingMs: 5000, alternatives: [3 as BrokerId] };
    const { leaderEpoch } = cluster.row;
    cluster.manager(1).onDirective({ type: "handOver", ...name(), leaderEpoch, target: 2 as BrokerId, ultimatum });
  };

  test("holds appends until the controller cancels it", async () => {
    await asked();
    await cluster.clock.advance(4000);
    expect([cluster.append(1, "b", 1).kind, said()]).toEqual(["held", []]);
    cluster.manager(1).onDirective({ type: "handOverVoid", ...name() });
    expect(cluster.append(1, "b", 1).kind).toBe("appended");
  });

  test("prefers the target, and then accepts an alternative that has every record", async () => {
    await asked();
    await settle();
    cluster.log(3).write();
    await settle();
    expect(said()).toEqual([]);
    await cluster.clock.advance(600);
    expect(said()).toEqual(["progress", "ready 3"]);
  });

  test("resumes appends after the ultimatum, but acknowledges only committed records", async () => {
    await asked();
    await cluster.clock.advance(6000);
    expect([cluster.append(1, "b", 1).kind, cluster.replica(1).writes.handOver?.isUndecided]).toEqual([
      "appended",
      true,
    ]);
  });
});
