import path from "node:path";
import { root } from "../../test/harness/root.ts";
import type { Client } from "../workloads/client.ts";
import type { Row } from "../report/report.ts";
import type { Disturbance } from "../measurement/disturbance.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import type { Running, StartOptions, System } from "../../test/harness/systems/system.ts";
import type { WarmUp, WarmUpRule } from "../measurement/warm-up.ts";

/** How long and how often; a quick bench shows that everything works, not what is true. */
export interface Extent {
  readonly runs: number;
  readonly windowMs: number;
  readonly warmUp: WarmUpRule;
  readonly clientWarmUpMs: number;
  readonly backlogRecords: number;
  /** The least age of a backlog that counts as old. */
  readonly oldBacklogMs: number;
}

export interface Context {
  readonly systems: readonly System[];
  readonly client: Client;
  readonly extent: Extent;
  readonly onWarmUp: (warmUp: WarmUp) => void;
  readonly onDisturbance?: (disturbance: Disturbance) => void;
  /** Warm-ups end by this value of `nowMs()`, unless they have not had their minimum. */
  readonly warmUpUntilMs?: number;
  /** Stops a workload before its next round. */
  readonly signal?: AbortSignal;
}

/** A system that runs. */
export interface Pair {
  readonly system: System;
  readonly running: Running;
}

/** Receives the result of one measured round. */
export type OnRound<T = number> = (pair: Pair, result: T) => void;

/** Figures of each system by its name, one for each run. */
export type Figures = Partial<Record<System["name"], number[]>>;

export function note(figures: Figures, name: System["name"], value: number): void {
  const values = figures[name] ?? [];
  values.push(value);
  figures[name] = values;
}

/** A row of the table from what was noted. */
export function row(figures: Figures, about: Omit<Row, "tidemark" | "kafka">): Row {
  const of = (name: System["name"]) => {
    const values = figures[name];
    return values === undefined || values.length === 0 ? undefined : summarise(values);
  };
  return { ...about, tidemark: of("Tidemark"), kafka: of("Apache Kafka") };
}

export function say(text: string): void {
  console.log(`${new Date().toISOString().slice(11, 19)}  ${text}`);
}

/** The messages of an error and its causes, outermost first. */
export const messagesOf = (error: unknown): string[] =>
  Error.isError(error) ? [error.message, ...messagesOf(error.cause)] : [];

/** Where a system keeps its data during the bench; removed when it stops. */
export const folderOf = (system: System, { hasTls }: StartOptions = {}): string =>
  path.join(root, ".cache", "bench", system.name.toLowerCase().replaceAll(" ", "-") + (hasTls === true ? "-tls" : ""));

/** Starts a system, uses it, stops it whatever happens. */
export async function withSystem<T>(
  system: System,
  options: StartOptions,
  use: (running: Running) => Promise<T>,
): Promise<T> {
  const running = await system.start(folderOf(system, options), options);
  try {
    return await use(running);
  } finally {
    await running.stop();
  }
}

/** Starts all systems, each with its data folder, uses them, and stops them whatever happens. */
export async function withPairs<T>(
  context: Context,
  options: StartOptions,
  use: (pairs: readonly Pair[]) => Promise<T>,
): Promise<T> {
  const pairs: Pair[] = [];
  try {
    for (const system of context.systems)
      pairs.push({ system, running: await system.start(folderOf(system, options), options) });
    return await use(pairs);
  } finally {
    for (const { running } of pairs) await running.stop();
  }
}
