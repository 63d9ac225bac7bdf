import { type Clock, sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { readText } from "../local/files.ts";
import { lineFor } from "../terminal/exit.ts";

export const ADVERTISED_FILE_VARIABLE = "TIDEMARK_ADVERTISED_LISTENERS_FILE";
const POLL_INTERVAL_MS = 20;
const TIMEOUT_MS = 60_000;

/**
 * A random host port is known only after the container has started, so a test copies a file with that address into
 * the running container.
 * @throws TidemarkError BAD_INPUT after a minute without a readable file.
 */
export async function advertisedListenersIn(file: string, clock: Clock): Promise<string> {
  let problem = `${file} is missing or empty after ${TIMEOUT_MS / 1000} s; write NAME://host:port to it`;
  for (let waitedMs = 0; waitedMs < TIMEOUT_MS; waitedMs += POLL_INTERVAL_MS) {
    try {
      const listeners = readText(file)?.trim();
      if (listeners) return listeners;
    } catch (error) {
      // The container engine sets the file's mode after it has created the file.
      problem = lineFor(error);
    }
    await sleep(clock, POLL_INTERVAL_MS);
  }
  throw new TidemarkError("BAD_INPUT", `${ADVERTISED_FILE_VARIABLE}: ${problem}`);
}
