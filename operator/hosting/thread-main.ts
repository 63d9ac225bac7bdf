// The program of a large cluster's thread.
import { parentPort, workerData } from "node:worker_threads";
import { nodeClock } from "#adapters/node-clock.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { lowerThreadPriority } from "#adapters/thread-priority.ts";
import { assert } from "#base/assert.ts";
import { ApiClient } from "../adapters/kubernetes/api-client.ts";
import { storePorts } from "./store-ports.ts";
import type { ThreadData, ToMain } from "./thread-calls.ts";
import { ThreadLink } from "./thread-link.ts";
import { loggerThrough, serveController } from "./thread-service.ts";

assert(parentPort !== null, "this program is a thread of the operator");
const { cluster, address, api, pod, isSuspect } = workerData as ThreadData;
if (isSuspect) lowerThreadPriority();
const link = new ThreadLink<ToMain>(nodeClock, parentPort);
const headers = async () => (await link.ask("headers")) ?? {};
const client = new ApiClient({ server: new URL(api.server), tls: api.tls, headers });
const stores = storePorts({ client, logger: loggerThrough(link) }, { cluster, pod });
serveController(link, { ...stores, clock: nodeClock, random: nodeRandom, address });
