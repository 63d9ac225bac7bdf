import { describe, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { runAtOnce } from "#base/time-slices.ts";
import { DEFAULT_MOVE_OPTIONS } from "#contract/balancing.ts";
import type { PlannedMove } from "./planned-moves.ts";
import { drainMoves, drainProblem, rebalanceMoves } from "./relocations.ts";
import { allPartitions, type State } from "./state.ts";
import { Scenario } from "./testing/scenario.ts";

const drainPlan = (state: State): PlannedMove[] => runAtOnce(drainMoves(state, {}));
const rebalancePlan = (state: State): PlannedMove[] => runAtOnce(rebalanceMoves(state, {}, DEFAULT_MOVE_OPTIONS));

function scenarioOf(...lines: string[]): Scenario {
  const scenario = new Scenario();
  for (const line of lines) scenario.run(line);
  return scenario;
}

describe("a drain plan", () => {
  test("keeps replicas in separate racks, picks the emptiest broker, and keeps the replica order", () => {
    const { state } = scenarioOf(
      ...["register 1 rack=a", "register 2 rack=b", "register 3 rack=b", "register 4 rack=a", "register 5 rack=a"],
      "create t on=1,2/2,1",
      "create u on=4,3",
      "drain 1",
    );
    const relocations = drainPlan(state);
    expect(relocations.map(({ partition, target }) => [state.topics.get(partition.topicId)?.name, target])).toEqual([
      ["t", [5, 2]],
      ["t", [2, 4]],
    ]);
  });

  test("waits for a broker that can accept a replica", () => {
    const { state } = scenarioOf("register 1", "register 2", "create t on=1", "drain 1", "lost 2");
    expect(drainPlan(state)).toEqual([]);
  });

  test("does not use another draining broker as a destination", () => {
    const scenario = scenarioOf("register 1", "register 2", "register 3", "create t on=1,2", "drain 1");
    expect(drainProblem(scenario.state, brokerId(3))).toContain("only 1 broker(s) are left");
  });

  test("redirects a replica that was moving to a broker that is now drained", () => {
    const { state } = scenarioOf(
      ...["register 1", "register 2", "register 3", "create t on=1", "create u on=1", "reassign t-0=2", "drain 2"],
    );
    expect(drainPlan(state).map(({ target }) => target)).toEqual([[3]]);
  });
});

describe("rebalancing brokers", () => {
  test("moves nothing when brokers differ by at most one replica", () => {
    const { state } = scenarioOf("register 1", "register 2", "register 3", "create t on=1,2/2,3");
    expect(rebalancePlan(state)).toEqual([]);
  });

  test("moves as few partitions as possible, each once, and moves preferred leadership with them", () => {
    const twelve = Array.from({ length: 12 }, (_, index) => (index % 2 === 0 ? "1,2" : "2,1")).join("/");
    const { state } = scenarioOf("register 1", "register 2", `create t on=${twelve}`, "register 3");
    const relocations = rebalancePlan(state);
    expect(relocations.length).toBe(8);
    expect(new Set(relocations.map(({ partition }) => partition.partition)).size).toBe(8);
    const isFirst = relocations.filter(({ target }) => target[0] === brokerId(3)).length;
    expect(isFirst).toBeGreaterThanOrEqual(3);
    expect(isFirst).toBeLessThanOrEqual(5);
  });

  test("never moves two replicas of a partition from separate racks into one", () => {
    const { state } = scenarioOf(
      ...["register 1 rack=a", "register 2 rack=b", "create t on=1,2/1,2/1,2", "register 3 rack=b"],
    );
    expect(rebalancePlan(state).map(({ target }) => target.join())).toEqual(["2,1", "3,1"]);
  });
});

describe("several brokers on each node", () => {
  const six = [1, 2, 3, 4, 5, 6].map((broker) => `register ${broker}`);
  const inOneRack = [...six, "racks 1=a/x 2=a/x 3=a/y 4=a/y 5=a/z 6=a/z"];
  const targetsOf = (...lines: string[]) => rebalancePlan(scenarioOf(...lines).state).map(({ target }) => target);

  test("new partitions have each replica on another node, also after a restart, and brokers are filled evenly", () => {
    const { state } = scenarioOf(...inOneRack, "register 2 life=b", "create t rf=3 partitions=12");
    const placed = [...allPartitions(state)].map(({ row }) => row.replicas);
    const nodes = placed.map((replicas) => new Set(replicas.map((id) => state.brokers.get(id)?.node)));
    expect(nodes).toEqual(placed.map(() => new Set(["x", "y", "z"])));
    expect(rebalancePlan(state)).toEqual([]);
  });

  test("replicas on one node are separated, and the preferred leader stays", () => {
    expect(targetsOf(...inOneRack, "create t on=1,2,3")).toEqual([[1, 5, 3]]);
  });

  test("three replicas on one node are separated in one reassignment", () => {
    expect(targetsOf(...inOneRack, "racks 3=a/x", "create t on=1,2,3")).toEqual([[1, 5, 4]]);
  });

  test("replicas in one rack are separated too, whether or not nodes are known", () => {
    expect(targetsOf(...inOneRack, "racks 5=b/z 6=b/z", "create t on=1,3")).toEqual([[1, 5]]);
    expect(targetsOf(...inOneRack, "racks 1=a 2=a 3=a 4=a 5=b 6=b", "create t on=1,3")).toEqual([[1, 5]]);
  });

  test("nothing moves while no other node has a live broker", () => {
    expect(targetsOf(...inOneRack, "create t on=1,2,3", "lost 5", "lost 6")).toEqual([]);
  });

  test("a drain prefers a full broker to one on the node of another replica", () => {
    const { state } = scenarioOf(...inOneRack, "create t on=1,3,5", "create u on=6/6", "drain 5");
    expect(drainPlan(state).map(({ target }) => target)).toEqual([[1, 3, 6]]);
  });
});
