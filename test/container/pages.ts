/* Executes the commands of the first pages as a reader does: unchanged, in order, and with no pause between them. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";
import { until } from "#testing/until.ts";
import { ENGINE } from "../harness/docker/client.ts";
import { outputOf } from "../harness/docker/command.ts";
import { addTestImage, reject, removeTestContainers } from "../harness/docker/harness.ts";
import { READY, type Scenario } from "../harness/docker/containers.ts";
import { root } from "../harness/root.ts";
import { blocksToRun, type Command, PAGES } from "./printed-commands.ts";

/** What the pages' commands create in a checkout. */
const CREATED = [".cache", "tidemark-data", "client.properties"];
/** These commands occupy their terminal until Ctrl-C. */
const FOREGROUND_CONTAINER = /^docker run (?!.*(?:-d|--detach) )/;
const FOREGROUND_CLUSTER = /^\.\/tidemark up\b/;

interface Shell {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
}

/** Links the checkout's files into a new directory, so that the commands change nothing in the checkout. */
function shellIn(directory: string, name: string): Shell {
  const cwd = path.join(directory, name);
  mkdirSync(cwd);
  for (const entry of readdirSync(root).filter((one) => !CREATED.includes(one))) {
    symlinkSync(path.join(root, entry), path.join(cwd, entry));
  }
  // Each command gets a new Bash, which reads the variables of the earlier commands from BASH_ENV.
  const env = { BASH_ENV: `${cwd}.variables`, npm_config_cache: path.join(directory, "npm") };
  writeFileSync(env.BASH_ENV, "");
  return { cwd, env };
}

function run(text: string, shell: Shell): Promise<string> {
  const variable = /^(?:export )?(\w+)=/.exec(text)?.[1];
  const script = variable === undefined ? text : `${text}\ndeclare -p ${variable} >>"$BASH_ENV"`;
  // Without --norc, a top-level Bash whose input is a socket reads .bashrc instead of BASH_ENV.
  return outputOf(["bash", "--norc", "-euo", "pipefail", "-c", script], shell);
}

/** Waits until the command is ready. Returns its output so far, and a function that presses Ctrl-C. */
async function runInTerminal(text: string, { cwd, env }: Shell): Promise<[string, () => Promise<void>]> {
  const child = spawn("bash", ["--norc", "-uc", text], { cwd, env: { ...process.env, ...env }, detached: true });
  const closed = once(child, "close");
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  const interrupt = (): void => {
    if (isRunning()) process.kill(-child.pid!, "SIGINT");
  };
  process.once("exit", interrupt);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (chunk: string) => {
      output += chunk;
    });
  }
  await until(text, () => READY.test(output) || !isRunning());
  assert.ok(isRunning(), `${text} exited with ${child.exitCode}\n${output}`);
  const stop = async (): Promise<void> => {
    interrupt();
    await until(`Ctrl-C for ${text}`, () => !isRunning());
    await closed;
    assert.ok(
      child.exitCode === 0 || child.signalCode === "SIGINT",
      `${text} exited with ${child.exitCode}\n${output}`,
    );
  };
  return [output, stop];
}

function checkOutput({ text, output }: Command, actual: string): void {
  if (output === undefined) return;
  const pattern = output.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&").replaceAll("…", ".*");
  assert.match(actual, new RegExp(`^${pattern}\\b`, "m"), `${text} printed:\n${actual}\nThe page shows:\n${output}`);
}

/** Returns the output of all commands. */
async function runPage(name: keyof typeof PAGES, directory: string): Promise<string> {
  const shell = shellIn(directory, name);
  const outputs: string[] = [];
  let stopCluster = async (): Promise<void> => {};
  for (const { commands } of blocksToRun(PAGES[name])) {
    for (const command of commands) {
      const { text } = command;
      const startMs = performance.now();
      const isForeground = FOREGROUND_CONTAINER.test(text) || FOREGROUND_CLUSTER.test(text);
      const [output, stop] = isForeground ? await runInTerminal(text, shell) : [await run(text, shell)];
      checkOutput(command, output);
      outputs.push(output);
      if (FOREGROUND_CLUSTER.test(text)) stopCluster = stop!;
      else await stop?.();
      process.stdout.write(`    ${PAGES[name]}: ${text} (${((performance.now() - startMs) / 1000).toFixed(1)} s)\n`);
    }
    // The blocks of a page are separate examples, which publish the same ports.
    await removeTestContainers();
  }
  await stopCluster();
  return outputs.join("\n");
}

/** Checks what the tutorial says about the two outputs of `topics show`. */
function checkFailoverAndHealing(output: string, killed: string): void {
  const [failedOver, healed] = [...output.matchAll(/^0 +(\d) +(\S+)/gm)].map(([, leader = "", isr = ""]) => ({
    leader,
    isr: isr.split(",").sort(),
  }));
  const survivors = ["0", "1", "2", "3"].filter((id) => id !== killed);
  assert.deepEqual(
    failedOver?.isr.map((id) => survivors.includes(id)),
    [true, true],
    output,
  );
  assert.ok(failedOver.isr.includes(failedOver.leader), output);
  assert.match(output, /healing is due in/);
  assert.deepEqual(healed?.isr, survivors, output);
}

export const pages: Scenario = {
  title: "the commands of the README, the tutorial and container.md work as they are printed",
  async prepare() {
    if (ENGINE !== "docker") reject("the scenario pages runs the printed `docker` commands: omit ENGINE");
  },
  async run(directory) {
    addTestImage("local/tidemark:");
    await runPage("readme", directory);
    const tutorial = await runPage("tutorial", directory);
    const variables = path.join(directory, "tutorial.variables");
    checkFailoverAndHealing(tutorial, await outputOf(["bash", "-c", '. "$0"; echo "$LEADER"', variables]));
    assert.match(await runPage("container", directory), /^hello$/m);
  },
};
