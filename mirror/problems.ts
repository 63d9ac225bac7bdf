import type { Clock } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { Logger } from "#base/logging.ts";
import { denialIn, kafkaErrorIn, reasonOf, throwIfPermanent } from "../client/errors.ts";

const REPEAT_MS = 30_000;

/** A failed request in one line. Throws `error` if it is a bug. */
export function problemOf(error: unknown): string {
  if (isTidemarkError(error)) return error.message;
  throwIfPermanent(error);
  return denialIn(error) ?? kafkaErrorIn(error)?.description ?? reasonOf(error);
}

/** Logs a warning with the same message and `error` field twice a minute, however many partitions retry. */
export function withoutRepeats(logger: Logger, clock: Clock): Logger {
  const seen = new Set<string>();
  return {
    debug: (message, fields) => logger.debug(message, fields),
    info: (message, fields) => logger.info(message, fields),
    error: (message, fields) => logger.error(message, fields),
    warn(message, fields) {
      const key = `${message} ${JSON.stringify(fields?.["error"] ?? fields)}`;
      if (seen.has(key)) return;
      seen.add(key);
      clock.after(REPEAT_MS, () => seen.delete(key));
      logger.warn(message, fields);
    },
  };
}
