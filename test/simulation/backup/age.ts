import { parseArgs } from "node:util";
import { type AgeFigures, AgeRun } from "./age-run.ts";

/*
 * node test/simulation/backup/age.ts [--brokers N[,N…]] [--restarts M] [--seed S]
 * Measures the age of the newest complete restore point in clusters of N real brokers: at rest, and in a rolling
 * restart of at most M of them. Exit code 1 if it exceeds the aim.
 */

const AGE_MS_MAX = 30_000;

const { values } = parseArgs({
  options: {
    brokers: { type: "string", default: "3,100" },
    restarts: { type: "string", default: "5" },
    seed: { type: "string", default: "1" },
  },
});

function report(stage: string, { pointAgeMs, metricAgeMs, points, puts, transactions }: AgeFigures): void {
  const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
  const isMet = Math.max(pointAgeMs, metricAgeMs) <= AGE_MS_MAX;
  const ages = `newest point at most ${seconds(pointAgeMs)} old, metric at most ${seconds(metricAgeMs)}`;
  const counts = `${points} points, ${puts} puts, ${transactions} transactions`;
  process.stdout.write(`${isMet ? "" : "FAILED "}${stage}: ${ages}; ${counts}\n`);
  if (!isMet) process.exitCode = 1;
}

// The scheduler drains promise callbacks itself, which it cannot do while a module is evaluated.
setImmediate(() => {
  for (const brokerCount of values.brokers.split(",").map(Number)) {
    const run = new AgeRun({ seed: Number(values.seed), brokerCount });
    const restarts = Math.min(brokerCount, Number(values.restarts));
    run.start();
    report(`${brokerCount} brokers`, run.steady());
    report(`${brokerCount} brokers, rolling restart of ${restarts}`, run.roll(restarts));
  }
});
