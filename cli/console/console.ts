import { rmSync } from "node:fs";
import path from "node:path";
import { anyPort } from "#adapters/free-port.ts";
import { stopOnSignals } from "#adapters/process-end.ts";
import { TidemarkError } from "#base/errors.ts";
import type { Logger } from "#base/logging.ts";
import { brokerAccess, type ClientOptions } from "../client/broker-access.ts";
import { adminArguments, clusterArguments } from "../client/cluster-arguments.ts";
import { type RegistryOptions, registrySettings } from "../client/registry-options.ts";
import { clusterIdAt } from "../client/same-cluster.ts";
import { IDENTITY_FILE, readIdentity } from "../local/cluster-file.ts";
import { CONSOLE_PORT_DEFAULT, consoleFileAt } from "../local/console-files.ts";
import { exitWith, FAILED, warn } from "../terminal/exit.ts";
import { startLocalConsole } from "./local-console.ts";
import { freeConsolePort, isBlockedByBrowsers } from "./ports.ts";

interface ServeOptions extends ClientOptions, RegistryOptions {
  readonly port?: number;
  readonly readOnly?: boolean;
  readonly fetchRate?: number;
}

const warning = (message: string, fields?: Record<string, unknown>): void =>
  warn(fields === undefined ? `warning: ${message}` : `warning: ${message}: ${JSON.stringify(fields)}`);

const terminalLogger: Logger = { debug() {}, info() {}, warn: warning, error: warning };

async function portOf(port: number | undefined): Promise<number> {
  if (port === undefined) return freeConsolePort(CONSOLE_PORT_DEFAULT);
  if (port === 0) return freeConsolePort(anyPort());
  if (!isBlockedByBrowsers(port)) return port;
  throw new TidemarkError("BAD_INPUT", `browsers do not connect to port ${port}; use another --port`);
}

/** Paths are absolute, because a command that the console shows may be run in any directory. */
function commandOptionsOf(options: ClientOptions, { isLocal }: { isLocal: boolean }): string[] {
  const { bootstrap, cluster, context, data, kubeconfig, commandConfig } = options;
  if (options.isProtected === true)
    return clusterArguments({ ...options, ...(commandConfig && { commandConfig: path.resolve(commandConfig) }) });
  const values = {
    "--data": isLocal && (bootstrap ?? cluster) === undefined ? path.resolve(data) : undefined,
    "--bootstrap": bootstrap,
    "--cluster": cluster,
    "--kubeconfig": kubeconfig && path.resolve(kubeconfig),
    "--context": context,
    "--command-config": commandConfig && path.resolve(commandConfig),
  };
  return Object.entries(values).flatMap(([option, value]) => (value === undefined ? [] : [option, value]));
}

/** `tidemark console`. The process runs until it gets a signal. */
export async function serveConsole(options: ServeOptions): Promise<void> {
  const registry = registrySettings(options);
  const access = await brokerAccess(options);
  // A wrong address or password is reported here, and not first in the browser.
  const clusterId = await clusterIdAt(access);
  const identity = readIdentity(path.resolve(options.data, IDENTITY_FILE));
  const localName = identity !== "unreadable" && identity?.clusterId === clusterId ? identity.name : null;
  const port = await portOf(options.port);
  const file = consoleFileAt(port);
  const running = await startLocalConsole({
    clusterName: options.cluster ?? localName ?? access.brokers[0] ?? access.name,
    access,
    registry,
    isReadOnly: options.readOnly === true,
    fetchBytesPerSecond: options.fetchRate === undefined ? undefined : options.fetchRate * 1_000_000,
    commandOptions: commandOptionsOf(options, { isLocal: localName !== null }),
    adminOptions: adminArguments(options, access),
    logger: terminalLogger,
    port,
    file,
    fileOptions: ["--port", String(port)],
  });
  const stop = async (): Promise<void> => {
    try {
      rmSync(file);
    } catch {
      // The file could not be written either; a file that stays behind names a process that has exited.
    }
    await running.close();
    access.close();
  };
  stopOnSignals(stop, (error) => exitWith(FAILED, error));
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
  process.stdout.write(`${running.newAddress()}\n`);
  if (process.stderr.isTTY) warn("open this address in a browser; it works once. Press ctrl-C to stop the console");
}
