import { killStartedAtExit } from "../../test/harness/systems/system.ts";
import { messagesOf } from "../figures/context.ts";

/** Runs a benchmark's `main`, and exits with its code. An error is printed as one line. */
export async function runBenchmark(main: () => Promise<number>): Promise<never> {
  killStartedAtExit();
  try {
    process.exitCode = await main();
  } catch (error) {
    console.error(`bench: ${messagesOf(error).join(": ")}`);
    process.exitCode = 1;
  }
  // A failed measurement may have left timers and sockets behind.
  process.exit();
}
