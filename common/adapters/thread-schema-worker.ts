import { getHeapStatistics, type HeapInfo } from "node:v8";
import { parentPort, Worker } from "node:worker_threads";
import { assert } from "../base/assert.ts";
import type { ThreadCharge } from "../contract/registry.ts";
import type { SchemaJob, SchemaJobResult, SchemaWorker, TypedSource } from "../schemas/job-types.ts";
import { MEBIBYTE } from "../schemas/limits.ts";
import { reasonOf } from "./process-end.ts";

const LIMITS = {
  /** For one job. CPU time is the measure, so that a busy machine makes no schema invalid. */
  cpuMs: 2000,
  heapMebibytes: 128,
  /** For a job's time in the queue, and again for its time in the thread. */
  waitMs: 20_000,
  idleMs: 30_000,
  queuedJobs: 1000,
  queuedCharacters: 32 * MEBIBYTE,
};
const WATCH_MS = 25;

/** The thread sends a report when it has loaded, without a result, and after each job. */
interface Report {
  readonly result: SchemaJobResult | null;
  readonly cpuMs: number;
  readonly heap: HeapInfo;
}

interface Task {
  readonly job: SchemaJob;
  readonly characters: number;
  readonly resolve: (result: SchemaJobResult) => void;
  deadlineMs: number;
  /** As last measured. */
  cpuMs: number;
}

type Comparison = Extract<SchemaJob, { kind: "compare" }>;

const cpuMsOf = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000;
const unavailable = (reason: string): SchemaJobResult => ({
  kind: "unavailable",
  message: `The schema could not be checked, because ${reason}; retry`,
});

const lengthOf = ({ text, references }: TypedSource): number =>
  references.reduce((sum, reference) => sum + reference.text.length, text.length);

/** Splits a long history, so that the limits apply to about 1 MiB of it at a time, and other jobs get their turn. */
function stepsOf(job: Comparison): Comparison[] {
  const steps: Comparison["versions"][number][][] = [[]];
  let characters = 0;
  for (const version of job.versions) {
    const length = lengthOf(version.schema);
    if (characters > 0 && characters + length > MEBIBYTE) {
      steps.push([]);
      characters = 0;
    }
    steps.at(-1)!.push(version);
    characters += length;
  }
  return steps.map((versions) => ({ ...job, versions }));
}

/**
 * Runs one job at a time in a thread that starts on demand, and ends when it is idle or a job exceeds a limit.
 * `program` is the thread's entry, which calls {@link serveSchemaJobs}.
 */
export class ThreadSchemaWorker implements SchemaWorker {
  readonly #program: URL;
  readonly #limits: typeof LIMITS;
  readonly #queue: Task[] = [];
  #worker: Worker | null = null;
  /** The thread's CPU time before the current job; null while the thread is loading. */
  #startCpuMs: number | null = null;
  #current: Task | null = null;
  /** Watches the current job, or ends the idle thread. */
  #timer: NodeJS.Timeout | undefined;

  constructor(program: URL, limits: Partial<typeof LIMITS> = {}) {
    this.#program = program;
    this.#limits = { ...LIMITS, ...limits };
  }

  run<Job extends SchemaJob>(job: Job, charge?: ThreadCharge): Promise<SchemaJobResult<Job>> {
    const result = job.kind === "compare" ? this.#compare(job, charge) : this.#enqueue(job, charge);
    return result as Promise<SchemaJobResult<Job>>;
  }

  release(): void {
    const result = unavailable("the registry has stopped on this broker");
    for (const task of this.#queue.splice(0)) task.resolve(result);
    this.#replace(result);
  }

  async #compare(job: Comparison, charge?: ThreadCharge): Promise<SchemaJobResult> {
    for (const step of stepsOf(job)) {
      const result = (await this.#enqueue(step, charge)) as SchemaJobResult<Comparison>;
      if (result.kind !== "done" || result.value.length > 0) return result;
    }
    return { kind: "done", value: [] };
  }

  async #enqueue(job: SchemaJob, charge?: ThreadCharge): Promise<SchemaJobResult> {
    const versions = job.kind === "compare" ? job.versions : [];
    const characters = versions.reduce((sum, { schema }) => sum + lengthOf(schema), lengthOf(job.schema));
    const { queuedJobs, queuedCharacters, waitMs } = this.#limits;
    const queued = this.#queue.reduce((sum, task) => sum + task.characters, characters);
    const isFull = this.#queue.length >= queuedJobs || (this.#current !== null && queued > queuedCharacters);
    if (isFull) return unavailable("too many schemas are waiting");
    const { promise, resolve } = Promise.withResolvers<SchemaJobResult>();
    const task: Task = { job, characters, resolve, deadlineMs: performance.now() + waitMs, cpuMs: 0 };
    this.#queue.push(task);
    if (this.#current === null) this.#startNext();
    return promise.finally(() => charge?.(task.cpuMs));
  }

  #startNext(): void {
    clearTimeout(this.#timer);
    const task = this.#queue.shift();
    this.#current = task ?? null;
    if (task === undefined) {
      if (this.#worker !== null) this.#timer = setTimeout(() => this.release(), this.#limits.idleMs).unref();
      return;
    }
    task.deadlineMs = performance.now() + this.#limits.waitMs;
    this.#timer = setInterval(() => this.#watch(task), WATCH_MS);
    try {
      this.#worker ??= this.#startThread();
      this.#worker.postMessage(task.job);
    } catch (error) {
      this.#replace(unavailable(`the schema thread did not start: ${reasonOf(error)}`));
    }
  }

  #startThread(): Worker {
    const resourceLimits = { maxOldGenerationSizeMb: 2 * this.#limits.heapMebibytes, maxYoungGenerationSizeMb: 12 };
    const worker = new Worker(this.#program, { resourceLimits });
    const fail = (result: SchemaJobResult): void => {
      if (this.#worker === worker) this.#replace(result);
    };
    worker.on("message", (report: Report) => this.#worker === worker && this.#receive(report));
    worker.on("error", (error: NodeJS.ErrnoException) => {
      const isOutOfMemory = error.code === "ERR_WORKER_OUT_OF_MEMORY" && this.#startCpuMs !== null;
      fail(isOutOfMemory ? this.#overrun("memory") : unavailable(`the schema thread failed: ${reasonOf(error)}`));
    });
    worker.on("exit", (code) => fail(unavailable(`the schema thread exited with code ${code}`)));
    worker.unref();
    return worker;
  }

  #receive({ result, cpuMs, heap }: Report): void {
    if (this.#current !== null) this.#current.cpuMs = cpuMs - (this.#startCpuMs ?? cpuMs);
    this.#startCpuMs = cpuMs;
    if (result === null) return;
    // The garbage of a large job must not count against the next job.
    if (this.#usedShareOf(heap) > 0.4) return this.#replace(result);
    this.#current?.resolve(result);
    this.#startNext();
  }

  #watch(task: Task): void {
    const nowMs = performance.now();
    const late = unavailable("the broker is too busy");
    while (this.#queue.length > 0 && this.#queue[0]!.deadlineMs < nowMs) this.#queue.shift()!.resolve(late);
    if (task.deadlineMs < nowMs) return this.#replace(late);
    const [worker, startCpuMs] = [this.#worker, this.#startCpuMs];
    if (worker === null || startCpuMs === null) return;
    // The heap is measured too, because the broker's --max-old-space-size overrides the thread's resource limits.
    Promise.all([worker.cpuUsage(), worker.getHeapStatistics()]).then(
      ([usage, heap]) => {
        if (this.#current !== task) return;
        task.cpuMs = cpuMsOf(usage) - startCpuMs;
        if (task.cpuMs > this.#limits.cpuMs) this.#replace(this.#overrun("time"));
        else if (this.#usedShareOf(heap) > 1) this.#replace(this.#overrun("memory"));
      },
      // The thread has ended, which its events report.
      () => {},
    );
  }

  /** Of the limit, which stays below V8's own: an allocation far beyond that one aborts the whole process. */
  #usedShareOf(heap: HeapInfo): number {
    return heap.used_heap_size / Math.min(this.#limits.heapMebibytes * MEBIBYTE, 0.6 * heap.heap_size_limit);
  }

  #overrun(resource: "time" | "memory"): SchemaJobResult {
    const limit = resource === "time" ? `more than ${this.#limits.cpuMs / 1000} s of CPU time` : "too much memory";
    return { kind: "invalid", message: `The schema is too complex: checking it takes ${limit}; simplify it` };
  }

  /** Ends the thread, and gives the current job its result. The next job starts a new thread. */
  #replace(result: SchemaJobResult): void {
    void this.#worker?.terminate();
    this.#worker = null;
    this.#startCpuMs = null;
    this.#current?.resolve(result);
    this.#startNext();
  }
}

/** Runs in the thread: does the jobs that {@link ThreadSchemaWorker} sends. */
export function serveSchemaJobs(run: (job: SchemaJob) => SchemaJobResult): void {
  const port = parentPort;
  assert(port !== null, "this module must run as a worker thread of a broker");
  const report = (result: Report["result"]): void => {
    const cpuMs = cpuMsOf(process.threadCpuUsage());
    port.postMessage({ result, cpuMs, heap: getHeapStatistics() } satisfies Report);
  };
  report(null);
  port.on("message", (job: SchemaJob) => report(run(job)));
}
