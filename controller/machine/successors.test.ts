import { describe, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { SeededRandom } from "../../test/harness/random.ts";
import { movesAwayFrom } from "./successors.ts";
import { allPartitions } from "./state.ts";
import { Scenario } from "./testing/scenario.ts";

function stateAfter(...lines: string[]) {
  const scenario = new Scenario();
  for (const line of [...[1, 2, 3, 4, 5].map((id) => `register ${id}`), ...lines]) scenario.run(line);
  return scenario.state;
}

const leadersAfter = (...lines: string[]) => [...allPartitions(stateAfter(...lines))].map(({ row }) => row.leader);

describe("the leaders of a departing broker", () => {
  const topic = "create t on=1,2,3/1,2,3/1,2,3/1,2,3";

  test("are shared by the survivors, although all partitions have the same second replica", () => {
    expect(leadersAfter(topic, "lost 1")).toEqual([2, 3, 2, 3]);
  });

  test("are shared when the broker registers after a reboot, before its failure was detected", () => {
    expect(leadersAfter(topic, "register 1 life=b boot=other")).toEqual([2, 3, 2, 3]);
  });

  test("are shared in a controlled shutdown", () => {
    expect(movesAwayFrom(stateAfter(topic), brokerId(1)).map(({ target }) => target)).toEqual([2, 3, 2, 3]);
  });

  test("of topics with one partition are spread by the brokers' totals", () => {
    expect(leadersAfter("create t on=1,2,3", "create u on=1,2,3", "lost 1")).toEqual([2, 3]);
  });

  test("are spread as evenly as an exhaustive search can spread them", () => {
    const unevenness = (leaders: number[]) =>
      [2, 3, 4, 5].reduce((sum, id) => sum + leaders.filter((leader) => leader === id).length ** 2, 0);
    const best = ([replicas, ...rest]: number[][], chosen: number[]): number => {
      if (replicas === undefined) return unevenness(chosen);
      const candidates = replicas[0] === 1 ? replicas.slice(1) : replicas.slice(0, 1);
      return Math.min(...candidates.map((leader) => best(rest, [...chosen, leader])));
    };
    for (let seed = 1; seed <= 100; seed++) {
      const random = new SeededRandom(seed, "successors");
      const partitions = Array.from({ length: 10 }, () => {
        const replicas = new Set(random.chance(0.7) ? [1] : []);
        while (replicas.size < 3) replicas.add(random.pick([2, 2, 2, 3, 3, 4, 5]));
        return [...replicas];
      });
      const leaders = leadersAfter(`create t on=${partitions.join("/")}`, "lost 1");
      expect([seed, unevenness(leaders)]).toEqual([seed, best(partitions, [])]);
    }
  });
});
