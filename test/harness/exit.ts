import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { killStarted } from "./program.ts";

/** For a suite's main program: however it ends, the exit handlers run and every `Program` is killed. */
export function cleanUpAtExit(): void {
  process.once("exit", killStarted);
  // Not once: `timeout` and make both send the signal, and the second would end this process before its children.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => process.exit(1));
}

/** {@link cleanUpAtExit}, and a temporary directory that is deleted after the programs are killed. */
export function scratchDirectory(): string {
  cleanUpAtExit();
  const directory = mkdtempSync(path.join(tmpdir(), "tidemark-conformance-"));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
  return directory;
}
