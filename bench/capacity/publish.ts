/* Writes a result to the benchmarks page and the README. */
import path from "node:path";
import { BENCHMARKS_PAGE, README, type Regions, resultFileOf, writeRegions } from "../report/document.ts";
import { digits } from "../report/report.ts";
import { originOf, saveResult } from "../report/run.ts";
import { PARTITIONS } from "./driver.ts";
import { CLIENTS } from "./driver-build.ts";
import type { Options } from "./options.ts";
import { missingStep } from "./plan.ts";
import { describeSubject, METHOD, type Result, type Round, roundsOf, type Subject } from "./result.ts";
import { percent } from "./round.ts";
import { capacityTable, kafkaLeadsOf, summaryTable } from "./table.ts";

export const RESULT_FILE = resultFileOf("capacity");

const SYSTEMS = ["tidemark", "kafka", "tidemark-synced", "kafka-synced"] as const;

function defectOf(rounds: readonly Round[]): string | undefined {
  if (rounds.some(({ isTrial }) => isTrial)) return "had a shortened warm-up or another window; start a new run";
  if (rounds.some(({ isDisturbed }) => isDisturbed)) return "stayed disturbed; repeat those rounds with --resume";
  const isComplete = missingStep(rounds, { ...METHOD, search: true }) === undefined;
  return isComplete ? undefined : "lacks rounds; add them with --resume";
}

/** The rounds of Tidemark and Kafka with these sizes and clients. @throws Error unless complete and undisturbed */
export function publishedPart(result: Result, { brokers, clients }: Pick<Options, "brokers" | "clients">): Result {
  if (!brokers.includes(1)) throw new Error("cannot publish without the single broker: three JVMs starve on one core");
  if (result.p99MaxMs !== METHOD.p99MaxMs) throw new Error("cannot publish a run with --p99-max; start a new run");
  const subjects = SYSTEMS.flatMap((system) =>
    brokers.flatMap((size) => clients.map((client): Subject => ({ system, brokers: size, client }))),
  );
  for (const subject of subjects) {
    const defect = defectOf(roundsOf(result, subject));
    if (defect !== undefined) throw new Error(`cannot publish: ${describeSubject(subject)} ${defect}`);
  }
  const names = subjects.map(describeSubject);
  const isPublished = (round: Round): boolean => names.includes(describeSubject(round));
  return { ...result, rounds: result.rounds.filter(isPublished), discarded: result.discarded.filter(isPublished) };
}

/** A run's setup names every client, so that `--resume` can add one. */
function setupOf({ setup, rounds }: Result): string {
  const unused = CLIENTS.filter((name) => !rounds.some(({ client }) => client === name));
  const parts = setup.split(", ").filter((part) => !unused.some((name) => part.startsWith(name)));
  return parts.join(", ");
}

function captionOf(result: Result): string {
  const { rounds, fsyncMs } = result;
  const steal = Math.max(...rounds.filter(({ purpose }) => purpose !== "overload").map(({ cpu }) => cpu.steal));
  return [
    originOf({ ...result, setup: setupOf(result) }, { command: "make bench-capacity", file: RESULT_FILE }),
    `The highest steal time of a round was ${percent(steal)}.`,
    ...(fsyncMs === undefined ? [] : [`All brokers share one disk, on which an fsync takes ${digits(fsyncMs)} ms.`]),
  ].join(" ");
}

function legendOf(result: Result): string {
  const leads = kafkaLeadsOf(result);
  return [
    `- **The highest rate** was sustained for ${METHOD.confirmationFactor * METHOD.seconds} s` +
      " without a growing backlog, and is found to within 10 %. A *synced* topic has `flush.messages=1`.",
    ...(leads.length === 0 ? [] : [`- **Kafka is ahead** in ${leads.join("; ")}.`]),
  ].join("\n");
}

export function regionsOf(result: Result): Regions {
  const workload =
    `Highest rate in records/s with a p99 under ${result.p99MaxMs} ms, ` +
    `for 1 KB records, ${PARTITIONS} partitions, \`acks=all\`, TLS and two consumer groups:`;
  return {
    [BENCHMARKS_PAGE]: { capacity: [capacityTable(result), captionOf(result), legendOf(result)].join("\n\n") },
    [README]: { capacity: `${workload}\n\n${summaryTable(result)}` },
  };
}

/** `result` comes from {@link publishedPart}. */
export function publish(result: Result, checkout: string): void {
  const round = (_key: string, value: unknown): unknown => (typeof value === "number" ? +value.toFixed(3) : value);
  const rounded = JSON.parse(JSON.stringify(result, round)) as Result;
  writeRegions(checkout, regionsOf(rounded), ["capacity"]);
  saveResult(path.join(checkout, RESULT_FILE), rounded);
}
