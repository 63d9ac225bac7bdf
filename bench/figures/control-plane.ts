import { spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { createInterface } from "node:readline";
import { root } from "../../test/harness/root.ts";
import type { Row } from "../report/report.ts";
import { type Context, row, say } from "./context.ts";

/** Of Tidemark alone: the brokers are simulated, and talk only to its controller. */
export async function controlPlaneRows({ systems }: Context, runs: readonly string[]): Promise<Row[]> {
  if (!systems.some(({ name }) => name === "Tidemark")) return [];
  const program = path.join(root, "test/scale/main.ts");
  const child = spawn(process.execPath, [program, "--json", ...runs], { stdio: ["ignore", "pipe", "inherit"] });
  process.once("exit", () => child.kill());
  const ended = once(child, "close");
  const rows: Row[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    const { figure, unit, values } = JSON.parse(line) as Pick<Row, "figure" | "unit"> & { values: number[] };
    say(`${figure}: ${values.map((value) => value.toFixed(1)).join(", ")} ${unit}`);
    rows.push(row({ Tidemark: values }, { figure, unit, group: "Control plane", better: "less" }));
  }
  await ended;
  if (child.exitCode !== 0) throw new Error(`make scale ARGS="${runs.join(" ")}" failed`);
  return rows;
}
