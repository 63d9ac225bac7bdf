/* Starts, uses and removes the tests' own Docker Engine by hand. */
import { spawnSync } from "node:child_process";
import { findEngine, startEngine, stopEngine } from "./engine.ts";

const say = (line: string): void => void process.stderr.write(`${line}\n`);

async function main([directory = "", action, ...command]: readonly string[]): Promise<number> {
  if (action === "up") {
    say(`Docker Engine is ready at ${(await startEngine(directory, say)).environment["DOCKER_HOST"]}`);
    return 0;
  }
  if (action === "down") {
    await stopEngine(directory);
    return 0;
  }
  if (action !== "run" || command.length === 0) {
    throw new Error("usage: node test/harness/docker/main.ts DIRECTORY up|down|run COMMAND...");
  }
  const engine = findEngine(directory);
  if (engine === null) throw new Error(`no Docker Engine runs in ${directory}; start one with "up"`);
  const [program = "", ...args] = [...engine.enter, ...command];
  return spawnSync(program, args, { stdio: "inherit", env: { ...process.env, ...engine.environment } }).status ?? 1;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  say(Error.isError(error) ? error.message : String(error));
  process.exitCode = 1;
}
