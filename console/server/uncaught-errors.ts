import { reasonOf } from "#adapters/process-end.ts";
import type { Logger } from "#base/logging.ts";

/**
 * For a process that runs only a console. The console stores nothing that a bug could corrupt, and an exit would end
 * every session, so an error in a timer or in a promise that no request awaits is only logged.
 */
export function surviveUncaughtErrors(logger: Logger): void {
  const log = (error: unknown): void => logger.error("internal error outside a request", { error: reasonOf(error) });
  process.removeAllListeners("uncaughtException");
  process.on("uncaughtException", log);
  process.on("unhandledRejection", log);
}
