/* The image's entry point (docs/get-started/container.md). */
import { createRequire } from "node:module";
import { constants } from "node:os";
import path from "node:path";
import { exitWith, FAILED, USAGE, warn } from "../terminal/exit.ts";
import { invocationOf } from "./invocation.ts";

function isScript(name: string): boolean {
  try {
    createRequire(import.meta.url).resolve(path.resolve(name));
    return true;
  } catch {
    return false;
  }
}

async function isUpOption(flag: string): Promise<boolean> {
  const { upCommand } = await import("../up/command.ts");
  return upCommand().options.some(({ long, short }) => flag === long || flag === short);
}

// The kernel does not apply a signal's default action to PID 1.
for (const signal of ["SIGTERM", "SIGINT"] as const) {
  process.on(signal, () => {
    if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
  });
}
process.removeAllListeners("warning");

const { program, args } = await invocationOf(process.argv.slice(2), { isScript, isUpOption });
switch (program) {
  case "node":
    // Replacing this process leaves no parent behind, and Node's own flags take effect.
    process.execve?.(process.execPath, [process.execPath, ...args], process.env);
    break;
  case "shell":
    warn(`cannot run ${args[0]}: the image has no shell; remove the command, or use the image whose tag ends in -dev`);
    process.exitCode = USAGE;
    break;
  case "cli":
    process.argv.splice(2, Infinity, ...args);
    await import("./command.ts");
    break;
  case "cluster":
    // A new container has no compile cache, and writing one would delay the first record. Brokers inherit this.
    process.env["NODE_DISABLE_COMPILE_CACHE"] = "1";
    // Errors quote the command line in their advice.
    process.argv.splice(2, Infinity, "up", ...args);
    await (await import("./start.ts")).startCluster(args).catch((error: unknown) => exitWith(FAILED, error));
}
