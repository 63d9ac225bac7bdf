import { bindHostOf } from "#adapters/bind-host.ts";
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
  | "adminOptions"
  | "logger";

interface LocalConsoleOptions extends Pick<ConsoleOptions, Shared> {
  /** Default: loopback. */
  readonly host?: string;
  readonly port: number;
  /** Where browsers reach the console, if not at its bind address. */
  readonly publicUrl?: string | undefined;
  /** Where `--new-address` finds this console, and the options with which it looks there. */
  readonly file: string;
  readonly fileOptions: readonly string[];
}

/** Starts the console of this process, for the user of this machine. @throws TidemarkError */
export async function startLocalConsole(options: LocalConsoleOptions): Promise<RunningConsole> {
  const { host = LOOPBACK, port, publicUrl, file, fileOptions, ...shared } = options;
  const renewCommand = shellCommand(["console", "--new-address", ...fileOptions]);
  const publicHosts = publicUrl === undefined ? [] : [new URL(publicUrl).hostname.replace(/^\[(.*)\]$/, "$1")];
  const running = await startConsole({
    ...shared,
    version: VERSION,
    authentication: { kind: "address", renewCommand, isPublished: host !== LOOPBACK },
    sampler: null,
    listen: { host: bindHostOf(host), port },
    tls: null,
    hosts: [host, ...publicHosts],
    basePath: "/",
    idleTimeoutMs: Number.POSITIVE_INFINITY,
  });
  surviveUncaughtErrors(shared.logger);
  try {
    writeConsoleFile(file, { pid: process.pid, url: running.url, publicUrl, secret: running.addressSecret });
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    shared.logger.warn("--new-address will not find this console", { error: error.message });
  }
  return { ...running, newAddress: () => running.newAddress().replace(running.url, publicUrl ?? running.url) };
}
