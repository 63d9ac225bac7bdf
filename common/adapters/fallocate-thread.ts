import { Worker } from "node:worker_threads";
import type { FilePart } from "./system-calls.ts";

/** Source text, because a module would make the thread load Node's module loader and type stripper. */
const PROGRAM = `
  const { parentPort } = process.getBuiltinModule("node:worker_threads");
  const definitions = { fallocate: { arguments: ["i32", "i32", "i64", "i64"], return: "i32" } };
  const { fallocate } = process.getBuiltinModule("node:ffi").dlopen(null, definitions).functions;
  const FALLOC_FL_KEEP_SIZE = 1;
  parentPort.on("message", ({ descriptor, position, sizeBytes }) => {
    parentPort.postMessage(fallocate(descriptor, FALLOC_FL_KEEP_SIZE, BigInt(position), BigInt(sizeBytes)) === 0);
  });
  parentPort.postMessage(true);
`;

/** Calls fallocate(2) in a thread: it can wait for the device, and `node:ffi` has only blocking calls. */
export class FallocateThread {
  /** False while the thread starts, and after it has failed or stopped. */
  isReady = false;
  #worker: Worker | null = null;
  /** The thread responds once when it has started, and then to each request in order. */
  readonly #waiting = [(isStarted: boolean): void => void (this.isReady = isStarted)];

  constructor() {
    try {
      this.#worker = new Worker(PROGRAM, { eval: true, env: {}, execArgv: ["--no-warnings"] });
    } catch {
      // The process has reached a limit on threads or files.
      return;
    }
    this.#worker.on("message", (isDone: boolean) => {
      this.#waiting.shift()?.(isDone);
      if (this.#waiting.length === 0) this.#worker?.unref();
    });
    // "exit" follows.
    this.#worker.on("error", () => undefined);
    this.#worker.on("exit", () => {
      this.isReady = false;
      for (const resolve of this.#waiting.splice(0)) resolve(false);
    });
  }

  /** Keeps the file's size. The file must stay open meanwhile. After false, some blocks may still be allocated. */
  allocate(part: FilePart): Promise<boolean> {
    if (!this.isReady) return Promise.resolve(false);
    this.#worker!.ref();
    this.#worker!.postMessage(part);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  stop(): void {
    this.isReady = false;
    void this.#worker?.terminate();
  }
}
