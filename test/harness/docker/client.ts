/* The command line of the selected container engine. */
import { until } from "#testing/until.ts";
import { outcomeOf, outputOf } from "./command.ts";

/** `docker` or `podman`. */
export const ENGINE = process.env["ENGINE"] || "docker";

export const engine = (...args: string[]): Promise<string> => outputOf([ENGINE, ...args]);

export async function logsOf(container: string): Promise<string> {
  const { stdout, stderr } = await outcomeOf([ENGINE, "logs", container]);
  return stdout + stderr;
}

/** Waits for a line of the container's output. @throws Error if the container exits without that line. */
export const logLine = (container: string, pattern: RegExp): Promise<RegExpExecArray> =>
  until(`${pattern} in the output of ${container}`, async () => {
    const isRunning = (await engine("inspect", "--format", "{{.State.Running}}", container)) === "true";
    const logs = await logsOf(container);
    const match = pattern.exec(logs);
    if (match === null && !isRunning) throw new Error(`${container} exited without ${pattern}\n${logs}`);
    return match;
  });
