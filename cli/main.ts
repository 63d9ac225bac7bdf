import { enableCompileCache } from "node:module";
import { CommanderError } from "commander";
import { endWithLauncher } from "./local/launch-context.ts";
import { applyProfile } from "./profiles/apply-profile.ts";
import { confirmIfProtected } from "./profiles/protection.ts";
import { parse, program } from "./program.ts";
import {
  completeAdviceWith,
  exitExplained,
  exitWith,
  explainDenialsWith,
  FAILED,
  USAGE,
  warn,
} from "./terminal/exit.ts";
import { watchOptionMistakes } from "./terminal/option-mistakes.ts";

enableCompileCache();
// Warnings of Node and of libraries are not meant for users of the command.
process.removeAllListeners("warning");
if (process.argv[2] !== "up") {
  endWithLauncher(process.env);
  // A bug in a callback is reported in one line too, without a stack trace.
  process.on("uncaughtException", (error) => exitWith(FAILED, error));
}

try {
  const root = program();
  const mistakes = new Set<string>();
  // Wrapper scripts put their own defaults before the user's options of `up`.
  if (process.argv[2] !== "up") watchOptionMistakes(root, (mistake) => mistakes.add(mistake));
  root.hook("preAction", (_, command) => {
    for (const mistake of mistakes) warn(`warning: ${mistake}`);
    applyProfile(command, process.env);
    explainDenialsWith(async (line) => (await import("./denial.ts")).withDenialExplained(line, command));
    return confirmIfProtected(command, process.argv.slice(2));
  });
  root.hook("preAction", async (_, command) => {
    const hasOptions = Object.keys(command.opts()).some((key) => command.getOptionValueSource(key) !== "default");
    if (!hasOptions) return;
    const { withFollowableAdvice } = await import("./conventions/advice.ts");
    completeAdviceWith((message) => withFollowableAdvice(command, message));
  });
  await parse(root, process.argv.slice(2));
} catch (error) {
  if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? 0 : USAGE;
  else await exitExplained(error);
}
