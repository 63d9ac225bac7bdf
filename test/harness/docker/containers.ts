/* The steps that the scenarios share. Commands are strings whose words contain no spaces. */
import assert from "node:assert/strict";
import path from "node:path";
import { VERSION } from "#adapters/version.ts";
import { until } from "#testing/until.ts";
import { root } from "../root.ts";
import { ENGINE, engine, logLine, logsOf } from "./client.ts";
import { outcomeOf, outputOf, type RunOptions } from "./command.ts";
import { PREFIX } from "./harness.ts";

/** Testcontainers' Kafka modules parse the tag as a version. */
export const IMAGE: string = `localhost/tidemark:${VERSION}`;
export const DEV_IMAGE = `${IMAGE}-dev`;
export const NETWORK = PREFIX;
export const READY = /^ready in \d+ ms.*/m;

export interface Scenario {
  readonly title: string;
  readonly needsDevImage?: boolean;
  /** Downloads dependencies; `run` has no network. */
  prepare?(directory: string): Promise<void>;
  run(directory: string): Promise<void>;
}

export const words = (text: string): string[] => text.split(/\s+/).filter(Boolean);

/** Starts the container `kafka`, and returns its ready line. */
export async function start(options: string, args = ""): Promise<string> {
  await engine(...words(`run --detach --name kafka ${options} ${IMAGE} ${args}`));
  return (await logLine("kafka", READY))[0];
}

/** Stops the container `kafka`, which must exit cleanly, and removes it. */
export async function stop(): Promise<void> {
  const startMs = performance.now();
  await engine("stop", "-t", "60", "kafka");
  process.stdout.write(`    stopped in ${Math.round(performance.now() - startMs)} ms\n`);
  assert.equal(await engine("inspect", "--format", "{{.State.ExitCode}}", "kafka"), "0");
  assert.doesNotMatch(await logsOf("kafka"), /was killed/);
  await engine("rm", "--volumes", "kafka");
}

/** Docker runs the health check by itself. Without systemd, Podman runs it only on request. */
export async function isHealthy(container: string): Promise<boolean> {
  if (ENGINE === "podman") return (await outcomeOf(["podman", "healthcheck", "run", container])).code === 0;
  const health = async (): Promise<{ ExitCode: number } | undefined> =>
    JSON.parse(await engine("inspect", "--format", "{{json .State.Health.Log}}", container))?.at(-1);
  return (await until(`a health check of ${container}`, health, { stepMs: 500 })).ExitCode === 0;
}

export const whenHealthy = (container: string): Promise<boolean> =>
  until(`the health check of ${container}`, () => isHealthy(container));

/** Runs the checkout's `tidemark` outside any container. */
export const onHost = (command: string, options: RunOptions = {}): Promise<string> =>
  outputOf([path.join(root, "cli/tidemark"), ...words(command)], options);

/** Runs `tidemark` in the container `kafka`. */
export const inCluster = (command: string, options: RunOptions = {}): Promise<string> =>
  outputOf(words(`${ENGINE} exec --interactive kafka tidemark ${command}`), options);

/** Runs the image in a second container on {@link NETWORK}. */
export const inPeer = (command: string, options: RunOptions = {}): Promise<string> =>
  outputOf(words(`${ENGINE} run --rm --interactive --network ${NETWORK} ${IMAGE} ${command}`), options);
