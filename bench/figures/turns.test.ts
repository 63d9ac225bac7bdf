import { expect, jest, test } from "@jest/globals";
import { type Context, type Figures, note, type Pair } from "./context.ts";
import { warmTurns } from "./turns.ts";

/** Tidemark warms up to 200 and Kafka to 100. Each later figure is one attempt of one round. */
async function published(tidemark: number[], kafka: number[]) {
  const log = jest.spyOn(console, "log").mockReturnValue();
  const series = { Tidemark: [200, 200, 200, ...tidemark], "Apache Kafka": [10, 20, 30, 40, 100, 100, 100, ...kafka] };
  const pairs = Object.keys(series).map((name) => ({ system: { name }, running: {} }) as Pair);
  const extent = { runs: 1, warmUp: { roundMs: 0, kafkaMinimumMs: 0, tidemarkMinimumMs: 0 } };
  const figures: Figures = {};
  await warmTurns({ extent, onWarmUp() {} } as unknown as Context, pairs, {
    workload: "produce",
    measure: ({ system }) => Promise.resolve(series[system.name].shift()!),
    figureOf: (figure) => figure,
    describe: () => "",
    seen: ({ system }, figure) => note(figures, system.name, figure),
  });
  log.mockRestore();
  return [figures.Tidemark, figures["Apache Kafka"]].flat();
}

test("rounds within 15 % of the last warm-up rounds are not repeated", async () => {
  expect(await published([170, 1], [85, 1])).toEqual([170, 85]);
});

test("a disturbed attempt is replaced by an undisturbed one, whichever system was slow", async () => {
  expect(await published([200, 201], [84, 99])).toEqual([201, 99]);
  expect(await published([169, 201], [100, 99])).toEqual([201, 99]);
});

test("the third attempt is the last one", async () => {
  expect(await published([200, 201, 202, 203], [80, 70, 60, 100])).toEqual([202, 60]);
});
