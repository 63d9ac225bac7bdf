/* The entry point of a worker thread. Everything that opens a batch, a schema or a filter runs here. */
import { parentPort, workerData } from "node:worker_threads";
import { lowerThreadPriority } from "#adapters/thread-priority.ts";
import { assert } from "#base/assert.ts";
import { TidemarkError } from "#base/errors.ts";
import type { RegisteredSchema, SchemaRequest } from "../../../../client/schemas/registered-schema.ts";
import { isProblemError } from "../../../api/problem.ts";
import {
  type JobMessage,
  type Reply,
  type SchemaCall,
  type SchemaReply,
  transferredWith,
  type WorkerSetup,
} from "./jobs.ts";
import { JobRunner } from "./job-runner.ts";

const port = parentPort;
assert(port !== null, "this module runs as a worker thread");
lowerThreadPriority();
// CEL creates an error for each record that lacks a field, and most of an error's cost is its stack trace.
Error.stackTraceLimit = 0;
const calls = new Map<number, PromiseWithResolvers<RegisteredSchema>>();
let lastCallId = 0;
const runner = new JobRunner(workerData as WorkerSetup, (request: SchemaRequest) => {
  const call = Promise.withResolvers<RegisteredSchema>();
  calls.set(++lastCallId, call);
  port.postMessage({ callId: lastCallId, request } satisfies SchemaCall);
  return call.promise;
});

function settle(reply: SchemaReply): void {
  const call = calls.get(reply.callId)!;
  calls.delete(reply.callId);
  if ("schema" in reply) call.resolve(reply.schema);
  else call.reject(new TidemarkError(reply.code, reply.message));
}

async function replyTo({ job, viewerId }: JobMessage): Promise<[Reply, transferred: ArrayBuffer[]]> {
  try {
    if (job.kind !== "scan") return [{ result: await runner.run(job, viewerId) }, []];
    const result = await runner.run(job, viewerId);
    const returned = transferredWith(result.left);
    // Frees the responses now. Otherwise they cause full garbage collections, whose threads occupy every CPU.
    for (const buffer of transferredWith(job.windows)) if (!returned.includes(buffer)) buffer.transfer(0);
    return [{ result }, returned];
  } catch (error) {
    if (isProblemError(error)) return [{ problem: error.problem }, []];
    throw error;
  }
}

// Any other error is a bug. As an unhandled rejection it ends the thread, and reaches the main thread's log.
port.on("message", (message: JobMessage | SchemaReply) => {
  if ("callId" in message) settle(message);
  else void replyTo(message).then((reply) => port.postMessage(...reply));
});
