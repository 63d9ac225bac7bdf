/* Kafka's scripts in the development image: `main.ts SCRIPT ARGUMENT…`. Like Kafka's, they exit with 1 on any error. */
import { isTidemarkError } from "#base/errors.ts";
import { withoutControls } from "#base/printable.ts";
import { endWithReader, FAILED, lineFor } from "../terminal/exit.ts";
import { runScript } from "./scripts.ts";

const [script = "", ...args] = process.argv.slice(2);
process.removeAllListeners("warning");
endWithReader();
try {
  for (const line of await runScript(script, args)) {
    process.stdout.write(`${line.split("\t").map(withoutControls).join("\t")}\n`);
  }
} catch (error) {
  // Kafka prints this line to standard output, where scripts search it for "already exists".
  if (script.startsWith("kafka-topics") && isTidemarkError(error) && error.code === "REFUSED") {
    process.stdout.write(`Error while executing topic command : ${lineFor(error)}\n`);
  }
  process.stderr.write(`${script}: ${lineFor(error)}\n`);
  process.exitCode = FAILED;
}
