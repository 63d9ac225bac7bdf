import { rmSync } from "node:fs";
import path from "node:path";
import { startSeaweedFs } from "../../test/harness/object-store/seaweedfs.ts";
import type { S3Server } from "../../test/harness/object-store/s3-server.ts";
import { root } from "../../test/harness/root.ts";
import { say } from "../figures/context.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { digits } from "../report/report.ts";
import type { Running, StartOptions } from "../../test/harness/systems/system.ts";
import { tidemarkSystem } from "../../test/harness/systems/tidemark-system.ts";
import { startDelayingProxy } from "./delaying-proxy.ts";

export const DIRECTORY = path.join(root, ".cache", "bench", "tiering");
export const STORE_DELAY_MS = 50;

export interface Sizes {
  readonly rounds: number;
  readonly windowMs: number;
  /** Of the partition that cold reads read. */
  readonly backlogBytes: number;
  /** Of the topic of a replaced broker. */
  readonly historyBytes: number;
}

export function report(name: string, values: readonly number[], unit: string): void {
  const { median, least, greatest } = summarise(values);
  say(`RESULT ${name}: ${digits(median)} ${unit} (${digits(least)} … ${digits(greatest)})`);
}

/** Runs `use` with a new SeaweedFS, whose `url` for `--store` leads through a proxy if `delayMs` is positive. */
export async function withStore(
  delayMs: number,
  use: (store: { url: string; server: S3Server }) => Promise<void>,
): Promise<void> {
  const directory = path.join(DIRECTORY, "seaweedfs");
  const server = await startSeaweedFs(directory);
  const port = Number(new URL(server.endpoint).port);
  const proxy = delayMs > 0 ? await startDelayingProxy({ port, delayMs }) : null;
  try {
    await use({ url: server.url().replace(server.endpoint, proxy?.endpoint ?? server.endpoint), server });
  } finally {
    await proxy?.stop();
    await server.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

export const directoryOf = ({ store }: StartOptions): string =>
  path.join(DIRECTORY, store === undefined ? "no-store" : "tiered");

/** One cluster with a store and one without can run at the same time. */
export async function withCluster(options: StartOptions, use: (running: Running) => Promise<void>): Promise<void> {
  const running = await tidemarkSystem.start(directoryOf(options), options);
  try {
    await use(running);
  } finally {
    await running.stop({ keepsData: options.keepsData === true });
  }
}

/** Runs `use` with two clusters that differ only in that the second has the store and the flags. */
export const withBothClusters = (
  { store, flags = [], ...options }: StartOptions & { store: string },
  use: (plain: Running, tiered: Running) => Promise<void>,
): Promise<void> =>
  withCluster(options, (plain) => withCluster({ ...options, store, flags }, (tiered) => use(plain, tiered)));

/** The sum of all series of a metric on one broker. */
export async function metricOf({ metricsUrl }: { readonly metricsUrl?: string }, name: string): Promise<number> {
  const lines = (await (await fetch(metricsUrl!)).text()).split("\n");
  const series = lines.filter((line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`));
  return series.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(" "))), 0);
}

export async function clusterMetricOf({ brokers }: Running, name: string): Promise<number> {
  const values = await Promise.all(brokers.map((broker) => metricOf(broker, name)));
  return values.reduce((sum, value) => sum + value, 0);
}
