/* The console's process of `tidemark up` (cli/up/console-process.ts). Its output goes to `logs/console.log`. */
import { existsSync } from "node:fs";
import path from "node:path";
import { isPortFree } from "#adapters/free-port.ts";
import { winstonLogger } from "#adapters/winston-logger.ts";
import type { BrokerAccess } from "../../client/access.ts";
import { probingDial } from "../../client/network/probing-dial.ts";
import type { ClientSecurity } from "../../client/security.ts";
import { clientConfigIn, PLAIN } from "../client/client-security.ts";
import { localDial } from "../client/local-dial.ts";
import { CLIENT_FILE } from "../local/cluster-file.ts";
import { consoleFileIn } from "../local/console-files.ts";
import type { ConsoleStart, ConsoleStarted } from "../local/console-messages.ts";
import { lineFor } from "../terminal/exit.ts";
import { startLocalConsole } from "./local-console.ts";
import { freeConsolePort, LOOPBACK } from "./ports.ts";

const logger = winstonLogger({}, "info");

function accessTo({ data, brokers }: ConsoleStart): BrokerAccess {
  const file = path.join(data, CLIENT_FILE);
  const current = (): ClientSecurity => (existsSync(file) ? clientConfigIn(file).security : PLAIN);
  return {
    brokers,
    name: brokers.join(","),
    dial: probingDial(localDial(data), { security: current() }),
    // Read at each login, because `tidemark up` rewrites the file when the admin user's password changes.
    get security() {
      return current();
    },
    close() {},
  };
}

async function portOf({ keptPort, firstPort, reservedPorts }: ConsoleStart): Promise<number> {
  const isKept = keptPort !== null && !reservedPorts.includes(keptPort) && (await isPortFree(LOOPBACK, keptPort));
  return isKept ? keptPort : freeConsolePort(firstPort, reservedPorts);
}

async function start(request: ConsoleStart): Promise<ConsoleStarted> {
  const { data, clusterName, registry, listen, publicUrl } = request;
  try {
    const running = await startLocalConsole({
      clusterName,
      access: accessTo(request),
      registry,
      isReadOnly: false,
      commandOptions: ["--data", data],
      logger,
      ...(listen ?? { port: await portOf(request) }),
      publicUrl: publicUrl ?? undefined,
      file: consoleFileIn(data),
      fileOptions: ["--data", data],
    });
    logger.info("console started", { url: running.url });
    return { address: running.newAddress(), port: running.port };
  } catch (error) {
    return { failure: lineFor(error) };
  }
}

// The channel closes when `tidemark up` exits, even by SIGKILL.
process.once("disconnect", () => process.exit(0));
if (!process.connected) process.exit(0);
process.once("message", (request: ConsoleStart) => void start(request).then((started) => process.send?.(started)));
