// The program of a large cluster's thread.
import { parentPort, workerData } from "node:worker_threads";
import { nodeClock } from "#adapters/node-clock.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { lowerThreadPriority } from "#adapters/thread-priority.ts";
import { assert } from "#base/assert.ts";
import { ConnectionPool } from "../adapters/kubernetes/connection-pool.ts";
import { storePorts } from "./store-ports.ts";
import type { ThreadData, ToMain } from "./thread-calls.ts";
import { ThreadLink } from "./thread-link.ts";
import { loggerThrough, serveController } from "./thread-service.ts";

assert(parentPort !== null, "this program is a thread of the operator");
const { cluster, address, isSuspect } = workerData as ThreadData;
if (isSuspect) lowerThreadPriority();
const link = new ThreadLink<ToMain>(nodeClock, parentPort);
const client = new ConnectionPool(async () => {
  const credentials = (await link.ask("credentials")) ?? new Error("the thread is stopping");
  if (Error.isError(credentials)) throw credentials;
  return credentials;
});
const stores = storePorts({ client, logger: loggerThrough(link) }, cluster);
serveController(link, { ...stores, clock: nodeClock, random: nodeRandom, address });
