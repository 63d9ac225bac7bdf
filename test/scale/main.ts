import { parseArgs } from "node:util";
import { ControlPlane, withMemory } from "../harness/played-cluster/control-plane.ts";
import { performLocally } from "./local-run.ts";
import { type Figure, perform, runs, smallRun } from "./runs.ts";

const LOCAL = "local";
const allNames = [...Object.keys(runs), LOCAL];

const help = `Usage: node test/scale/main.ts [--small] [--json] [RUN…]
  RUN       of ${allNames.join(", ")} (default: all)
  --small   every trial at a small size: shows that everything works, not what is true
  --json    each figure as a line of JSON`;

function lineOf({ figure, unit, values, limit }: Figure): string {
  const numbers = values.map((value) => Number(value.toPrecision(3))).join(", ");
  return `${figure}: ${`${numbers} ${unit}`.trim()}${limit === undefined ? "" : ` (aim: ≤ ${limit})`}`;
}

async function main(): Promise<number> {
  const flag = { type: "boolean", default: false } as const;
  const { values, positionals } = parseArgs({
    options: { small: flag, json: flag, help: flag },
    allowPositionals: true,
  });
  const names = positionals.length > 0 ? positionals : allNames;
  if (values.help || !names.every((name) => allNames.includes(name))) {
    console.log(help);
    return values.help ? 0 : 1;
  }
  const print = (figure: Figure): void => console.log(values.json ? JSON.stringify(figure) : lineOf(figure));
  for (const run of values.small ? [smallRun] : names.flatMap((name) => runs[name] ?? [])) {
    await ControlPlane.use({ say: console.error, ...withMemory(run.mebibytes ?? 500) }, (plane) =>
      perform(plane, run, print),
    );
  }
  if (!values.small && names.includes(LOCAL)) await performLocally(print);
  console.error("scale: every run has passed its checks");
  return 0;
}

// Handlers of `exit` end the API server and the operators.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
try {
  process.exit(await main());
} catch (error) {
  console.error(`scale: ${Error.isError(error) ? error.message : String(error)}`);
  process.exit(1);
}
