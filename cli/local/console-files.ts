import { realpathSync } from "node:fs";
import { homedir } from "node:os";
import path from "node:path";
import { object, parseJsonAs, text, whole } from "#base/shape.ts";
import { makeFolder, readText, writeSecretFile } from "./files.ts";
import { isAlive } from "./process-table.ts";

export const CONSOLE_PORT_DEFAULT = 9080;

/** How `tidemark console --new-address` reaches a running console. Only its owner can read the file. */
export interface ConsoleFile {
  readonly pid: number;
  readonly url: string;
  /** The URL for browsers, if it differs from `url`. */
  readonly publicUrl?: string | undefined;
  readonly secret: string;
}

const isConsoleFile = object({ pid: whole(1), url: text, secret: text, file: text });

/** Of the console of `tidemark up`. */
export const consoleFileIn = (data: string): string => path.resolve(data, "run", "console.json");

/** Of a `tidemark console`, which may have no data directory. */
export function consoleFileAt(port: number): string {
  const state = process.env["XDG_STATE_HOME"] || path.join(homedir(), ".local", "state");
  return path.resolve(state, "tidemark", `console-${port}.json`);
}

const realPathOf = (file: string): string => path.join(realpathSync(path.dirname(file)), path.basename(file));

/** @throws TidemarkError DISK_FULL, DISK_FAILED */
export function writeConsoleFile(file: string, content: ConsoleFile): void {
  makeFolder(path.dirname(file));
  writeSecretFile(file, JSON.stringify({ ...content, file: realPathOf(file) }));
}

/** Null if the file is missing or damaged, its console has exited, or it was copied with another data directory. */
export function readConsoleFile(file: string): ConsoleFile | null {
  const value = parseJsonAs<ConsoleFile & { file: string }>(readText(file) ?? "", isConsoleFile);
  const isValid = value !== null && URL.canParse(value.url);
  return isValid && value.file === realPathOf(file) && isAlive(value.pid) ? value : null;
}
