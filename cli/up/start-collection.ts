/*
 * Loaded into the supervisor, the controller and the brokers of a container (`node --import`). Such a cluster is mostly
 * idle, so V8 would keep the garbage of the start, a quarter of the processes' private memory.
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { isMainThread } from "node:worker_threads";
import { collectAfterStart } from "#adapters/idle-collection.ts";
import { nodeClock } from "#adapters/node-clock.ts";

// The supervisor starts without Node flags.
if (globalThis.gc === undefined) {
  setFlagsFromString("--expose-gc");
  globalThis.gc = runInNewContext("gc") as NodeJS.GCFunction;
}
if (isMainThread) collectAfterStart(nodeClock);
