import { readFileSync } from "node:fs";
import path from "node:path";

/** The controller's log lines that report a demotion, in a data directory of `tidemark up`. */
export function loggedDemotions(dataDirectory: string): string[] {
  const log = readFileSync(path.join(dataDirectory, "logs", "controller.log"), "utf8");
  return log.split("\n").filter((line) => line.includes("broker demoted"));
}
