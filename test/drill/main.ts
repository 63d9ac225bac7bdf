/*
 * The incident drill: `node test/drill/main.ts [--seed N] [--trace] [TEXT]` runs the rows of rows.ts whose name
 * contains TEXT. Needs promtool, like tools/rules/main.ts.
 */
import { parseArgs } from "node:util";
import { Drill } from "./drill.ts";
import { incidents, operations, type Row } from "./rows.ts";

const { values, positionals } = parseArgs({
  options: { seed: { type: "string", default: "1" }, trace: { type: "boolean", default: false } },
  allowPositionals: true,
});
const options = { seed: Number(values.seed), isTraced: values.trace };

async function passes(row: Row): Promise<boolean> {
  const failures = await new Drill(options).run(row);
  console.log(`${failures.length === 0 ? "ok    " : "FAILED"} ${row.name}`);
  for (const failure of failures) console.log(failure.replaceAll(/^/gm, "         "));
  return failures.length === 0;
}

const rows = [...incidents, ...operations].filter(({ name }) => name.includes(positionals.join(" ")));
let passed = 0;
for (const row of rows) if (await passes(row)) passed++;
console.log(`drill: ${passed} of ${rows.length} rows passed`);
process.exitCode = passed === rows.length && passed > 0 ? 0 : 1;
