/* Data directories in memory, whose only delays are those that slow-disk.c injects. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

export interface DiskDelays {
  readonly writeMs: number;
  readonly syncMs: number;
}

/** Each trial has its own /run. */
const LIBRARY = "/run/slow-disk.so";
const DELAYED_CALLS_OFFSET = 8;

const controlFileOf = (directory: string): string => `/run/${path.basename(directory)}.delays`;

export function compileSlowDisk(): void {
  const source = path.join(import.meta.dirname, "slow-disk.c");
  execFileSync("gcc", ["-std=gnu23", "-shared", "-fPIC", "-o", LIBRARY, source, "-ldl"]);
}

/** Returns the environment variables for the process that uses the disk. */
export function mountDisk(directory: string): Record<string, string> {
  mkdirSync(directory);
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=8g,mode=700", "data", directory]);
  writeFileSync(controlFileOf(directory), new Int32Array(3));
  return {
    LD_PRELOAD: LIBRARY,
    SLOW_DISK_DIRECTORY: directory,
    SLOW_DISK_CONTROL: controlFileOf(directory),
    // io_uring would bypass the library.
    UV_USE_IO_URING: "0",
  };
}

export function setDelays(directory: string, { writeMs, syncMs }: DiskDelays): void {
  writeFileSync(controlFileOf(directory), Int32Array.of(writeMs, syncMs), { flag: "r+" });
}

export const hasDelayedCalls = (directory: string): boolean =>
  readFileSync(controlFileOf(directory)).readInt32LE(DELAYED_CALLS_OFFSET) > 0;
