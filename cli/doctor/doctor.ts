import type { ClientOptions } from "../client/broker-access.ts";
import { INCOMPATIBLE, INCOMPLETE } from "../terminal/exit.ts";
import { jsonText, type Output } from "../terminal/table.ts";
import { addressedReport } from "./addressed-report.ts";
import { diagnose } from "./diagnose.ts";
import { reportText } from "./report.ts";
import { withTarget } from "./target.ts";

export interface DoctorOptions extends ClientOptions {
  readonly output: Output;
}

const EXIT_CODES = { passed: 0, failed: INCOMPATIBLE, incomplete: INCOMPLETE };

/** `tidemark doctor`. */
export async function doctor(options: DoctorOptions): Promise<void> {
  const report = addressedReport(await withTarget(options, (target) => diagnose(target, options)), options);
  const text = options.output === "json" ? jsonText(report) : reportText(report);
  // Abandoned requests would keep the process running. The exit code is the same if the reader has closed the pipe.
  process.stdout.write(`${text}\n`, () => process.exit(EXIT_CODES[report.result]));
}
