import { failoverFigures } from "./failover.ts";
import { scalingFigures } from "./scaling.ts";
import { speedFigures } from "./speed.ts";

const parts = new Map([
  ["failover", failoverFigures],
  ["scaling", scalingFigures],
  ["speed", speedFigures],
]);
const names = process.argv.length > 2 ? process.argv.slice(2) : [...parts.keys()];
if (names.every((name) => parts.has(name))) {
  process.stdout.write("| figure | Tidemark |\n|---|---|\n");
  for (const name of names) for (const row of parts.get(name)!()) process.stdout.write(`| ${row.join(" | ")} |\n`);
} else {
  process.stderr.write(`usage: make bench-planner [ARGS="${[...parts.keys()].join(" ")}"]\n`);
  process.exitCode = 2;
}
