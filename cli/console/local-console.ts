import { VERSION } from "#adapters/version.ts";
import { isTidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import { type RunningConsole, startConsole } from "../../console/server/console-server.ts";
import type { ConsoleOptions } from "../../console/server/options.ts";
import { surviveUncaughtErrors } from "../../console/server/uncaught-errors.ts";
import { writeConsoleFile } from "../local/console-files.ts";
import { LOOPBACK } from "./ports.ts";

type Shared =
  | "clusterName"
  | "access"
  | "registry"
  | "isReadOnly"
  | "fetchBytesPerSecond"
  | "commandOptions"
  | "logger";

interface LocalConsoleOptions extends Pick<ConsoleOptions, Shared> {
  readonly port: number;
  /** Where `--new-address` finds this console, and the options with which it looks there. */
  readonly file: string;
  readonly fileOptions: readonly string[];
}

/** Starts the console of this process, for the user of this machine. @throws TidemarkError */
export async function startLocalConsole(options: LocalConsoleOptions): Promise<RunningConsole> {
  const { port, file, fileOptions, ...shared } = options;
  const running = await startConsole({
    ...shared,
    version: VERSION,
    authentication: { kind: "address", renewCommand: shellCommand(["console", "--new-address", ...fileOptions]) },
    sampler: null,
    listen: { host: LOOPBACK, port },
    tls: null,
    hosts: [],
    basePath: "/",
    idleTimeoutMs: Number.POSITIVE_INFINITY,
  });
  surviveUncaughtErrors(shared.logger);
  try {
    writeConsoleFile(file, { pid: process.pid, url: running.url, secret: running.addressSecret });
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    shared.logger.warn("--new-address will not find this console", { error: error.message });
  }
  return running;
}
