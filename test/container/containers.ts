/* The steps that the scenarios share. Commands are strings whose words contain no spaces. */
import assert from "node:assert/strict";
import path from "node:path";
import { until } from "#testing/until.ts";
import { logLine, logsOf, outcomeOf, outputOf, podman, type RunOptions } from "../../bench/systems/podman.ts";

export const ROOT = path.resolve(import.meta.dirname, "../..");
export const IMAGE = "localhost/tidemark:test";
export const READY = /^ready in \d+ ms.*/m;

export interface Scenario {
  readonly title: string;
  /** Downloads dependencies; `run` has no network. */
  prepare?(directory: string): Promise<void>;
  run(directory: string): Promise<void>;
}

export const words = (text: string): string[] => text.split(/\s+/).filter(Boolean);

/** Starts the container `kafka`, and returns its ready line. */
export async function start(options: string, args = ""): Promise<string> {
  await podman(...words(`run --detach --name kafka ${options} ${IMAGE} ${args}`));
  return (await logLine("kafka", READY))[0];
}

/** Stops the container `kafka`, which must exit cleanly, and removes it. */
export async function stop(): Promise<void> {
  const startMs = performance.now();
  await podman("stop", "--time", "60", "kafka");
  process.stdout.write(`    stopped in ${Math.round(performance.now() - startMs)} ms\n`);
  assert.equal(await podman("inspect", "--format", "{{.State.ExitCode}}", "kafka"), "0");
  assert.doesNotMatch(await logsOf("kafka"), /was killed/);
  await podman("rm", "kafka");
}

/** Without systemd, Podman runs a health check only on request. */
export const isHealthy = async (container: string): Promise<boolean> =>
  (await outcomeOf(["podman", "healthcheck", "run", container])).code === 0;

export const whenHealthy = (container: string): Promise<boolean> =>
  until(`the health check of ${container}`, () => isHealthy(container));

/** Runs the checkout's `tidemark` outside any container. */
export const onHost = (command: string, options: RunOptions = {}): Promise<string> =>
  outputOf([path.join(ROOT, "cli/tidemark"), ...words(command)], options);

/** Runs `tidemark` in the container `kafka`. */
export const inCluster = (command: string, options: RunOptions = {}): Promise<string> =>
  outputOf(words(`podman exec --interactive kafka tidemark ${command}`), options);

/** Runs the image in a second container on the network `apps`. */
export const inPeer = (command: string, options: RunOptions = {}): Promise<string> =>
  outputOf(words(`podman run --rm --interactive --network apps ${IMAGE} ${command}`), options);
