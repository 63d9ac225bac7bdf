/* Writes a result to the benchmarks page and the README. */
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { withRegion } from "../report/document.ts";
import { CLIENTS } from "./driver-build.ts";
import { missingStep } from "./plan.ts";
import { describeSubject, METHOD, type Result, type Round, roundsOf } from "./result.ts";
import { percent } from "./round.ts";
import { capacityTable } from "./table.ts";

export const RESULT_FILE = path.join("docs/reference", "benchmarks-capacity.json");

function defectOf(rounds: readonly Round[]): string | undefined {
  if (rounds.some(({ isTrial }) => isTrial)) return "had a shortened warm-up or another window; start a new run";
  if (rounds.some(({ isDisturbed }) => isDisturbed)) return "stayed disturbed; repeat those rounds with --resume";
  const isComplete = missingStep(rounds, { ...METHOD, search: true }) === undefined;
  return isComplete ? undefined : "lacks rounds; add them with --resume";
}

/** The rounds of Tidemark and Kafka with these cluster sizes. @throws Error unless they are complete and undisturbed */
export function publishedPart(result: Result, sizes: readonly number[]): Result {
  if (!sizes.includes(1)) throw new Error("cannot publish without the single broker: three JVMs starve on one core");
  for (const system of ["tidemark", "kafka"] as const) {
    for (const subject of sizes.flatMap((brokers) => CLIENTS.map((client) => ({ system, brokers, client })))) {
      const defect = defectOf(roundsOf(result, subject));
      if (defect !== undefined) throw new Error(`cannot publish: ${describeSubject(subject)} ${defect}`);
    }
  }
  const isPublished = ({ system, brokers }: Round): boolean => system !== "base" && sizes.includes(brokers);
  return { ...result, rounds: result.rounds.filter(isPublished), discarded: result.discarded.filter(isPublished) };
}

/** The rows that favour Tidemark least: those of the single broker, with the latency at the highest fixed rate. */
function readmeTable(result: Result): string {
  const rounds = result.rounds.filter(({ brokers }) => brokers === 1);
  return capacityTable({ ...result, rounds }, METHOD.rates.slice(-1));
}

function captionOf({ date, setup, rounds }: Result): string {
  const steal = Math.max(...rounds.filter(({ purpose }) => purpose !== "overload").map(({ cpu }) => cpu.steal));
  const origin = `\`make bench-capacity\` on ${date} ([every round](${path.basename(RESULT_FILE)})): ${setup}.`;
  return `${origin} The highest steal time of a round was ${percent(steal)}.`;
}

/** The text of each file that shows the figures, by its path. */
export function pagesOf(checkout: string, result: Result): Map<string, string> {
  const section = [capacityTable(result, METHOD.rates), captionOf(result)].join("\n\n");
  const page = (name: string, text: string): [string, string] => {
    const file = path.join(checkout, name);
    return [file, withRegion(readFileSync(file, "utf8"), { name: "capacity", text })];
  };
  return new Map([page("README.md", readmeTable(result)), page("docs/reference/benchmarks.md", section)]);
}

/** `result` comes from {@link publishedPart}. */
export function publish(result: Result, checkout: string): void {
  const rounded = (_key: string, value: unknown): unknown => (typeof value === "number" ? +value.toFixed(3) : value);
  const json = JSON.stringify(result, rounded, 2);
  for (const [file, text] of pagesOf(checkout, JSON.parse(json) as Result)) writeFileSync(file, text);
  writeFileSync(path.join(checkout, RESULT_FILE), `${json}\n`);
}
