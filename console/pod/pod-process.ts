import { type Die, dieAs, EXIT, reasonOf, stopOnSignals } from "#adapters/process-end.ts";
import { VERSION } from "#adapters/version.ts";
import { winstonLogger } from "#adapters/winston-logger.ts";
import { CONSOLE_DIRECTORIES, CONSOLE_SETTINGS_VARIABLE, parseConsoleSettings } from "#contract/console-settings.ts";
import { startConsole } from "../server/console-server.ts";
import { surviveUncaughtErrors } from "../server/uncaught-errors.ts";
import { podOptions } from "./pod-options.ts";

const die: Die = dieAs("console");

/** Runs the console of a Cluster until SIGTERM. It reads its environment and mounted files, and writes no file. */
export async function runPod(env: NodeJS.ProcessEnv): Promise<void> {
  const settings = parseConsoleSettings(env[CONSOLE_SETTINGS_VARIABLE] ?? "");
  if (settings === null) die(EXIT.failed, `${CONSOLE_SETTINGS_VARIABLE} is missing or not valid; the operator sets it`);
  const logger = winstonLogger({ cluster: `${settings.cluster.namespace}/${settings.cluster.name}` }, "info");
  surviveUncaughtErrors(logger);
  try {
    const started = startConsole(podOptions(settings, { directories: CONSOLE_DIRECTORIES, version: VERSION, logger }));
    // A container's first process ignores signals that it has no handler for, so the handler precedes the start.
    stopOnSignals(
      async (signal) => {
        logger.info("console stopping", { signal });
        await (await started).close();
      },
      (error) => die(EXIT.failed, reasonOf(error)),
    );
    await started;
    const { port, basePath, bootstrap, login } = settings;
    logger.info("console started", { port, basePath, bootstrap, isAnonymous: login === null });
  } catch (error) {
    die(EXIT.failed, reasonOf(error));
  }
}
