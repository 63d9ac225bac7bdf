import { spawn } from "node:child_process";
import { isatty } from "node:tty";
import { endWithLauncher } from "../cli/local/launch-context.ts";
import { supportedNode } from "./pinned-node.cjs";

export { isSupported } from "./pinned-node.cjs";

/** Runs `program` with this process's arguments under a supported Node, and exits as that process does. */
export function relaunch(program: string): void {
  let node: string;
  try {
    node = supportedNode();
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n`);
    process.exitCode = 1;
    return;
  }
  // This process is the one that sees npm's shell exit. It then gets SIGTERM, and forwards that.
  const { npm_lifecycle_script: _, ...env } = process.env;
  endWithLauncher(process.env);
  const child = spawn(node, [program, ...process.argv.slice(2)], { stdio: "inherit", env });
  // A terminal signals both processes, and `tidemark up` kills its brokers at a second signal.
  const fromTerminal = [0, 1, 2].some(isatty) ? ["SIGINT", "SIGHUP"] : [];
  for (const signal of ["SIGINT", "SIGHUP", "SIGTERM", "SIGUSR2"] as const) {
    process.on(signal, () => fromTerminal.includes(signal) || child.kill(signal));
  }
  child.once("error", (error) => {
    process.stderr.write(`tidemark: ${node} cannot be started: ${error.message}\n`);
    process.exit(1);
  });
  child.once("exit", (code, signal) => {
    if (signal === null) process.exit(code ?? 1);
    process.removeAllListeners(signal);
    process.exitCode = 1;
    process.kill(process.pid, signal);
  });
}
