/*
 * The shares of Node's thread pool (docs/adr/0070). Calls that can wait for the device for seconds never get all
 * threads, because appends would queue behind them.
 */
import { fdatasync } from "node:fs";
import { lstat, readdir, rm } from "node:fs/promises";
import { promisify } from "node:util";
import { Semaphore } from "../base/semaphore.ts";

const THREADS = 16;
const SYNCS_AT_ONCE = 8;
const REMOVALS_AT_ONCE = 3;
export const DIRECT_READS_AT_ONCE = 3;

const datasync = promisify(fdatasync);
const syncs = new Semaphore(SYNCS_AT_ONCE);
const removals = new Semaphore(REMOVALS_AT_ONCE);

/** Takes effect if the process with this environment has not used its pool yet. A user's own value stays. */
export function sizeThreadPool(env: NodeJS.ProcessEnv): void {
  env["UV_THREADPOOL_SIZE"] ??= `${THREADS}`;
}

export const syncing = (descriptor: number, options?: { isUrgent: boolean }): Promise<void> =>
  options?.isUrgent === true ? datasync(descriptor) : syncs.pass(() => datasync(descriptor));

/** Removes a file or directory, if it exists. `rm` alone would queue all files of a directory at once. */
export async function removing(path: string): Promise<void> {
  try {
    if ((await lstat(path)).isDirectory()) for (const name of await readdir(path)) await removing(`${path}/${name}`);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return;
    // `rm` removes what it can, and reports the error.
  }
  await removals.pass(() => rm(path, { recursive: true, force: true }));
}
