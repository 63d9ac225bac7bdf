import { isTidemarkError } from "#base/errors.ts";
import { withoutControls } from "#base/printable.ts";

/** Something went wrong that the line on standard error tells. */
export const FAILED = 1;
/** The command was called wrongly. */
export const USAGE = 2;
/** A check has found a problem: `schemas check`, `mirror check`, `mirror verify` or `doctor`. */
export const INCOMPATIBLE = 3;
/** `tidemark doctor` has found no failure, but could not run every check. */
export const INCOMPLETE = 4;
/** Broken off by ctrl-C. */
export const INTERRUPTED = 130;
/** A bug of ours. */
const BROKEN = 70;

/** Messages quote what files and servers say: what would move a terminal's cursor is shown as a mark. */
const firstLine = (text: string): string => withoutControls(text.split("\n", 1)[0] ?? text);

/** One line for an error: ours says what to do; any other is a bug and says so. */
export function lineFor(error: unknown): string {
  if (isTidemarkError(error)) return firstLine(error.message);
  const what = Error.isError(error) ? firstLine(error.message) : String(error);
  return `this is a bug in Tidemark, please report it: ${what}`;
}

let completion = (message: string): string => message;

/** Called once the command line is parsed, because advice depends on the options that were given. */
export function completeAdviceWith(complete: typeof completion): void {
  completion = complete;
}

/** The message, with the commands and options that it suggests adapted to the command line. */
export const withCompleteAdvice = (message: string): string => completion(message);

/** Writes one line to standard error. It may quote what a broker or a file says. */
export function warn(text: string): void {
  writeLine(withCompleteAdvice(text));
}

const writeLine = (text: string): void => void process.stderr.write(`tidemark: ${withoutControls(text)}\n`);

let explanation = async (line: string): Promise<string> => withCompleteAdvice(line);

/** `explain` completes the advice of a command's last line, and may ask the cluster why it has denied a request. */
export function explainDenialsWith(explain: typeof explanation): void {
  explanation = explain;
}

/** Ends the process as `exitWith` does, for a failure that may be a denial. */
export async function exitExplained(error: unknown): Promise<never> {
  const line = lineFor(error);
  // Any other failure ends the process at once, before the command's pending work continues.
  if (!isTidemarkError(error) || !line.includes("_AUTHORIZATION_FAILED")) exitWith(FAILED, error);
  // A failed explanation must replace neither the denial nor its exit code.
  writeLine(await explanation(line).catch(() => withCompleteAdvice(line)));
  process.exit(FAILED);
}

/** Ends the process with one line on standard error, never a stack trace. */
export function exitWith(code: number, error: unknown): never {
  warn(lineFor(error));
  process.exit(isTidemarkError(error) ? code : BROKEN);
}

/** A reader of our output that has seen enough (`| head`) ends the command quietly, after `cleanUp`. */
export function endWithReader(cleanUp?: () => Promise<void>): void {
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    const exit = (): never => (error.code === "EPIPE" ? process.exit(0) : exitWith(FAILED, error));
    if (cleanUp === undefined) exit();
    else void cleanUp().then(exit);
  });
}
