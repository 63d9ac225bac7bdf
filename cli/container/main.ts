/* The image's entry point. */
import { createRequire } from "node:module";
import { constants } from "node:os";
import path from "node:path";
import { program } from "../program.ts";
import { invocationOf } from "./invocation.ts";

function isScript(name: string): boolean {
  try {
    createRequire(import.meta.url).resolve(path.resolve(name));
    return true;
  } catch {
    return false;
  }
}

function isUpOption(flag: string): boolean {
  const up = program().commands.find((command) => command.name() === "up");
  return up?.options.some(({ long, short }) => flag === long || flag === short) === true;
}

const invocation = invocationOf(process.argv.slice(2), { isScript, isUpOption });
// Replacing this process leaves no parent behind, and Node's own flags take effect.
if (invocation.program === "node")
  process.execve?.(process.execPath, [process.execPath, ...invocation.args], process.env);

// The kernel does not apply a signal's default action to PID 1.
for (const signal of ["SIGTERM", "SIGINT"] as const) {
  process.on(signal, () => {
    if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
  });
}

const start = invocation.program === "cluster" ? ["up", "--data", "/var/lib/tidemark", "--brokers", "1"] : [];
process.argv.splice(2, Infinity, ...start, ...invocation.args);
await import("./command.ts");
