/* The entry point of a worker thread. Everything that opens a batch, a schema or a filter runs here. */
import { parentPort, workerData } from "node:worker_threads";
import { lowerThreadPriority } from "#adapters/thread-priority.ts";
import { assert } from "#base/assert.ts";
import { isProblemError } from "../../../api/problem.ts";
import { type Job, type Reply, transferredWith, type WorkerSetup } from "./jobs.ts";
import { JobRunner } from "./job-runner.ts";

const port = parentPort;
assert(port !== null, "this module runs as a worker thread");
lowerThreadPriority();
// CEL creates an error for each record that lacks a field, and most of an error's cost is its stack trace.
Error.stackTraceLimit = 0;
const runner = new JobRunner(workerData as WorkerSetup);

async function replyTo(job: Job): Promise<[Reply, transferred: ArrayBuffer[]]> {
  try {
    if (job.kind !== "scan") return [{ result: await runner.run(job) }, []];
    const result = await runner.run(job);
    return [{ result }, transferredWith(result.left)];
  } catch (error) {
    if (isProblemError(error)) return [{ problem: error.problem }, []];
    throw error;
  }
}

// Any other error is a bug. As an unhandled rejection it ends the thread, and reaches the main thread's log.
port.on("message", (job: Job) => void replyTo(job).then((reply) => port.postMessage(...reply)));
