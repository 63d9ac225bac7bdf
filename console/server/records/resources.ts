import { nodeClock } from "#adapters/node-clock.ts";
import { Semaphore } from "#base/semaphore.ts";
import { SlabPool } from "#base/slab-pool.ts";
import { KafkaClient } from "../../../client/kafka-client.ts";
import { BuiltInRegistry, hasBuiltInRegistry } from "../../../client/schemas/built-in-registry.ts";
import { ProblemError } from "../../api/problem.ts";
import type { ConsoleScope, RequestContext, Viewer } from "../route.ts";
import { FetchPacer } from "./fetch-pacer.ts";
import type { Job, ResultOf } from "./worker/jobs.ts";
import { type ViewerSchemas, WorkerPool } from "./worker-pool.ts";

const FETCH_BYTES_PER_SECOND = 50_000_000;
const REQUEST_TIMEOUT_MS = 15_000;
/** In each budget. Each request holds fetched batches in memory. */
const REQUESTS_MAX = { viewer: 16, console: 48 };

/** Live tails never end, so they have a budget of their own and cannot starve the other requests. */
type Budget = "reads" | "tails";
const BUDGET_NAMES: Readonly<Record<Budget, string>> = { reads: "searches and downloads", tails: "live views" };
const noRequests = (): Record<Budget, number> => ({ reads: 0, tails: 0 });

/** What all viewers of a console share. */
export function consoleResources({ options }: ConsoleScope) {
  const workers = new WorkerPool(options.registry);
  const pacer = new FetchPacer(nodeClock, options.fetchBytesPerSecond ?? FETCH_BYTES_PER_SECOND);
  return { workers, pacer, lastViewerId: 0, requests: noRequests(), close: () => workers.close() };
}

/** The Kafka client with which a viewer reads and writes records. */
export function viewerResources({ access }: Viewer) {
  // With a pool, each socket reuses one read buffer. The pool is empty, because a slab cannot be sent to a worker.
  const slabs = new SlabPool({ limitBytes: 0 });
  const kafka = new KafkaClient(access, { clientId: "tidemark-console", requestTimeoutMs: REQUEST_TIMEOUT_MS, slabs });
  const gates = new Map<number, Semaphore>();
  /** Lets one fetch at a time go to a broker. It is not shared, so that one viewer's quota delays no other viewer. */
  const gateOf = (brokerId: number): Semaphore => {
    if (!gates.has(brokerId)) gates.set(brokerId, new Semaphore(1));
    return gates.get(brokerId)!;
  };
  return { kafka, gateOf, requests: noRequests(), close: () => kafka.close() };
}

/** The built-in schema registry, as the viewer's ACLs show it. */
export function viewerRegistry(viewer: Viewer) {
  const registry = new BuiltInRegistry(viewer.instance(viewerResources).kafka);
  const viewerId = ++viewer.console.instance(consoleResources).lastViewerId;
  const schemas: ViewerSchemas = { viewerId, load: (request) => registry.load(request) };
  return { registry, schemas, close: () => registry.close() };
}

export function runJob<J extends Job>({ viewer, signal }: RequestContext, job: J): Promise<ResultOf<J>> {
  const isOn = hasBuiltInRegistry(viewer.instance(viewerResources).kafka);
  const schemas = isOn ? viewer.instance(viewerRegistry).schemas : null;
  return viewer.console.instance(consoleResources).workers.run(job, { owner: viewer, signal, schemas });
}

/** Wraps the handler of a request that reads records, to limit how many of them run at the same time. */
export const limited =
  <Input, Context extends RequestContext, Output>(
    handle: (input: Input, context: Context) => Promise<Output>,
    { weight = 1, budget = "reads" }: { weight?: number; budget?: Budget } = {},
  ) =>
  async (input: Input, context: Context): Promise<Output> => {
    const own = context.viewer.instance(viewerResources).requests;
    const all = context.viewer.console.instance(consoleResources).requests;
    if (own[budget] + weight > REQUESTS_MAX.viewer || all[budget] + weight > REQUESTS_MAX.console) {
      const message = `too many ${BUDGET_NAMES[budget]} are running; stop one, or retry later`;
      throw new ProblemError({ kind: "limit", message });
    }
    own[budget] += weight;
    all[budget] += weight;
    try {
      return await handle(input, context);
    } finally {
      own[budget] -= weight;
      all[budget] -= weight;
    }
  };
