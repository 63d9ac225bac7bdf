import { enableCompileCache } from "node:module";
import { CommanderError } from "commander";
import { withOwnSpellings } from "./kafka-spellings.ts";
import { endWithLauncher } from "./local/launch-context.ts";
import { program } from "./program.ts";
import { exitWith, FAILED, USAGE } from "./terminal/exit.ts";

enableCompileCache();
// Node's and the client libraries' own warnings are not for those who use the command.
process.removeAllListeners("warning");
if (process.argv[2] !== "up") {
  endWithLauncher(process.env);
  // The client library decodes some of what other clients wrote in its socket's callback, where nothing can catch.
  process.on("uncaughtException", (error) => exitWith(FAILED, error));
}

try {
  const root = program();
  await root.parseAsync(withOwnSpellings(root, process.argv.slice(2)), { from: "user" });
} catch (error) {
  if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? 0 : USAGE;
  else exitWith(FAILED, error);
}
