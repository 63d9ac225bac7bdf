// Lets one process at a time set up a checkout. It runs before any dependency is installed, so it has no flock.
import { mkdirSync, readlinkSync, renameSync, rmSync, symlinkSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const POLL_INTERVAL_MS = 200;

function isAlive(pid) {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error.code === "EPERM";
  }
}

/** The process id that a lock names; null if the lock does not exist. */
function ownerOf(lock) {
  try {
    return Number(readlinkSync(lock));
  } catch (error) {
    if (error.code === "ENOENT") return null;
    throw error;
  }
}

/** False if another process was faster: it has created the lock, or removed its directory. */
function create(lock) {
  try {
    symlinkSync(String(process.pid), lock);
    return true;
  } catch (error) {
    if (error.code === "EEXIST" || error.code === "ENOENT") return false;
    throw error;
  }
}

/**
 * Locks are numbered links to a process id. The lock of a killed setup is skipped and not replaced, because two waiting
 * processes could both replace it.
 */
function tryLock(directory) {
  mkdirSync(directory, { recursive: true });
  for (let number = 0; ; number++) {
    const lock = path.join(directory, String(number));
    if (create(lock)) return true;
    const owner = ownerOf(lock);
    // In a container, the process id of a killed setup is often this process's own.
    const isAbandoned = owner !== null && (owner === process.pid || !isAlive(owner)) && ownerOf(lock) === owner;
    if (!isAbandoned) return false;
  }
}

/** Runs `work` with the lock. `onWait` is called once if another process has it. */
export async function withLock(directory, { work, onWait }) {
  if (!tryLock(directory)) {
    onWait();
    while (!tryLock(directory)) await sleep(POLL_INTERVAL_MS);
  }
  work();
  // One rename releases the lock and discards the abandoned ones. If `work` fails, this lock is abandoned too.
  const released = `${directory}.${process.pid}`;
  renameSync(directory, released);
  rmSync(released, { recursive: true });
}
