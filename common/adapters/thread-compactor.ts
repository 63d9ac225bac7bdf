import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import { type ErrorCode, isTidemarkError, TidemarkError } from "../base/errors.ts";
import type { Compactor, KeyJob, KeyResult, RewriteJob, RewriteResult } from "../ports/compactor.ts";
import { reasonOf } from "./process-end.ts";
import { lowerThreadPriority } from "./thread-priority.ts";

/** Limit for V8's heap in the thread. The buffers of keys and blocks lie outside that heap. */
const HEAP_MB_MAX = 64;

type Asked =
  { readonly kind: "findKeys"; readonly job: KeyJob } | { readonly kind: "rewrite"; readonly job: RewriteJob };

type Answer =
  | { readonly kind: "result"; readonly result: unknown }
  | { readonly kind: "failed"; readonly code: ErrorCode; readonly message: string };

/**
 * A compactor in a thread of its own. Each run starts a thread and ends it, so that no memory is used between runs.
 * `program` is the thread's entry, which calls {@link serveCompactor}.
 */
export class ThreadCompactor implements Compactor {
  readonly #program: URL;
  readonly #dataFolder: string;
  #worker: Worker | null = null;
  /** Rejects the promise of the current job when the thread ends. After the job's answer it has no effect. */
  #end: (why: string) => void = () => undefined;

  constructor(program: URL, dataFolder: string) {
    this.#program = program;
    this.#dataFolder = dataFolder;
  }

  findKeys(job: KeyJob): Promise<KeyResult> {
    return this.#ask<KeyResult>({ kind: "findKeys", job });
  }

  rewrite(job: RewriteJob): Promise<RewriteResult> {
    return this.#ask<RewriteResult>({ kind: "rewrite", job });
  }

  release(): void {
    const worker = this.#worker;
    this.#worker = null;
    void worker?.terminate();
  }

  #ask<T>(asked: Asked): Promise<T> {
    this.#worker ??= this.#start();
    const worker = this.#worker;
    return new Promise<T>((resolve, reject) => {
      this.#end = (why) => reject(new TidemarkError("LOG_CORRUPT", `the compaction thread exited: ${why}`));
      worker.once("message", (answer: Answer) => conclude(answer, resolve, reject));
      worker.postMessage(asked);
    });
  }

  #start(): Worker {
    const worker = new Worker(this.#program, {
      workerData: this.#dataFolder,
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MB_MAX },
    });
    const ended = (why: string): void => {
      // `release` ended this thread on purpose. Another thread may already have started.
      if (this.#worker !== worker) return;
      this.#worker = null;
      this.#end(why);
    };
    worker.on("error", (error) => ended(reasonOf(error)));
    worker.on("exit", (code) => ended(`exit code ${code}`));
    return worker;
  }
}

function conclude<T>(answer: Answer, resolve: (result: T) => void, reject: (error: Error) => void): void {
  if (answer.kind === "result") return resolve(answer.result as T);
  reject(new TidemarkError(answer.code, answer.message));
}

/** Runs in the thread: does the jobs that {@link ThreadCompactor} sends, with the compactor for its data folder. */
export function serveCompactor(compactorFor: (dataFolder: string) => Compactor): void {
  const port = parentPort;
  if (isMainThread || port === null) throw new Error("this module must run as a worker thread of a broker");
  lowerThreadPriority();
  const compactor = compactorFor(workerData as string);
  port.on("message", (asked: Asked) => {
    const work: Promise<unknown> =
      asked.kind === "findKeys" ? compactor.findKeys(asked.job) : compactor.rewrite(asked.job);
    work.then(
      (result) => port.postMessage({ kind: "result", result } satisfies Answer),
      (error: unknown) => port.postMessage(failureOf(error)),
    );
  });
}

/** An unexpected error leaves the log as it was. It only means that the log cannot be compacted. */
const failureOf = (error: unknown): Answer => ({
  kind: "failed",
  code: isTidemarkError(error) ? error.code : "LOG_CORRUPT",
  message: reasonOf(error),
});
