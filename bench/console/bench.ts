import path from "node:path";
import { root } from "../../test/harness/root.ts";
import { say } from "../figures/context.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import type { Running, StartOptions } from "../../test/harness/systems/system.ts";
import { tidemarkSystem } from "../../test/harness/systems/tidemark-system.ts";

export const DIRECTORY = path.join(root, ".cache", "bench", "console");

export interface Size {
  readonly rounds: number;
  /** How long a rate or a latency is observed. */
  readonly windowMs: number;
  readonly partitions: number;
  readonly groups: number;
  readonly searchedBytes: number;
  /** The time after which the console has released what a closed page used. Its worker threads end after 20 s. */
  readonly settleMs: number;
}

export const FULL: Size = {
  rounds: 3,
  windowMs: 4000,
  partitions: 10_000,
  groups: 5000,
  searchedBytes: 150e6,
  settleMs: 22_000,
};

export const SMOKE: Size = { rounds: 1, windowMs: 500, partitions: 200, groups: 60, searchedBytes: 5e6, settleMs: 500 };

export async function startCluster(options: StartOptions = {}): Promise<Running & AsyncDisposable> {
  const running = await tidemarkSystem.start(path.join(DIRECTORY, "cluster"), options);
  return { ...running, [Symbol.asyncDispose]: () => running.stop() };
}

export function report(name: string, values: readonly number[], { unit, aim }: { unit: string; aim?: string }): void {
  const { median, least, greatest } = summarise(values);
  const text = (value: number): string => value.toFixed(Number.isInteger(value) || value >= 100 ? 0 : 2);
  const range = values.length > 1 ? ` (${text(least)} … ${text(greatest)})` : "";
  say(`${name}: ${text(median)} ${unit}${range}${aim === undefined ? "" : `; aim: ${aim}`}`);
}
