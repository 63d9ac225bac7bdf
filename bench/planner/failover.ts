import { allPartitions } from "../../controller/machine/state.ts";
import { Scenario } from "../../controller/machine/testing/scenario.ts";

/** How far a survivor's number of leaders is from the mean, at most, after the controller has handled a failure. */
function deviation({ brokers, partitions, failed }: { brokers: number; partitions: number; failed: number }): number {
  const scenario = new Scenario();
  const ids = Array.from({ length: brokers }, (_, id) => id);
  for (const id of ids) scenario.run(`register ${id}`);
  scenario.run(`create t rf=3 partitions=${partitions}`);
  scenario.run(`lost ${failed}`);
  const leaders = ids.map(() => 0);
  for (const { row } of allPartitions(scenario.state)) leaders[row.leader]!++;
  return Math.max(...leaders.toSpliced(failed, 1).map((count) => Math.abs(count - partitions / (brokers - 1))));
}

export function* failoverFigures(): Generator<[string, string]> {
  for (const brokers of [3, 6, 12]) {
    const deviations: number[] = [];
    for (let partitions = 1; partitions <= 120; partitions++) {
      for (let failed = 0; failed < brokers; failed++) deviations.push(deviation({ brokers, partitions, failed }));
    }
    const worst = Math.max(...deviations).toFixed(2);
    yield [
      `${brokers} brokers, 1 to 120 partitions: failures after which every survivor's leaders are within 1 of even`,
      `${deviations.filter((one) => one <= 1).length} of ${deviations.length} (worst ${worst})`,
    ];
  }
}
