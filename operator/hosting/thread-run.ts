import { Worker } from "node:worker_threads";
import { reasonOf } from "#adapters/process-end.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import { CONTROL_PATH } from "#contract/internal-routes.ts";
import type { ByteStream, Network } from "#ports/network.ts";
import type { Credentials } from "../adapters/kubernetes/connection-pool.ts";
import { prepareThread } from "../adapters/v8-settings.ts";
import type { ClusterControlOptions } from "../ports/cluster-control.ts";
import type { AnswerTo, ControllerCalls, ControllerRun, Heap, RunEvents, RunSetup } from "./controller-run.ts";
import { HeldSockets } from "./stream-relay.ts";
import { PING_MS, type ThreadData, type ToMain, type ToThread } from "./thread-calls.ts";
import { ThreadLink } from "./thread-link.ts";

export const THREAD_PROGRAM = new URL("./thread-main.ts", import.meta.url);

/** A thread that does not turn for so long is given up. It is counted in pings: a frozen process sends none. */
export const STANDSTILL_MS = 10_000;
/** A thread that stands still with this part of its heap in use does nothing but collect garbage. */
const FULL_SHARE = 0.75;

export interface ThreadPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly network: Network;
  readonly credentials: () => Promise<Credentials>;
}

export interface ThreadSetup extends RunSetup {
  readonly program: URL;
  readonly heapLimitBytes: number;
}

/** The controller of a large cluster, in a thread of its own with a heap of its own. */
export class ThreadRun implements ControllerRun {
  readonly loaded: Promise<unknown>;
  heap: Heap;
  readonly #events: RunEvents;
  readonly #worker: Worker;
  readonly #link: ThreadLink<ToThread>;
  readonly #sockets: HeldSockets;
  readonly #pinging: Timer;
  #unansweredPings = 0;
  #isOpen = false;

  constructor(ports: ThreadPorts, { events, program, heapLimitBytes, ...data }: ThreadSetup) {
    const { clock } = ports;
    this.#events = events;
    this.heap = { usedBytes: 0, limitBytes: heapLimitBytes };
    prepareThread();
    this.#worker = new Worker(program, {
      workerData: data satisfies ThreadData,
      resourceLimits: { maxOldGenerationSizeMb: Math.floor(heapLimitBytes / 2 ** 20) },
    });
    this.#worker.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "ERR_WORKER_OUT_OF_MEMORY") events.onBreakdown("outOfMemory", "the controller's heap is full");
      else events.onBreakdown("bug", reasonOf(error));
    });
    this.#link = new ThreadLink(clock, this.#worker);
    this.#sockets = new HeldSockets(this.#link);
    this.#link.serve(this.#services(ports));
    this.loaded = this.#link.ask("ping");
    this.#pinging = every(clock, PING_MS, () => this.#ping());
  }

  start(options: ClusterControlOptions): void {
    this.#link.tell("start", options);
  }

  call<Name extends keyof ControllerCalls>(name: Name, ...given: Parameters<ControllerCalls[Name]>): AnswerTo<Name> {
    // The request was let in before it was known whether it needs TLS.
    if (name === "post" && !this.#isOpen) return Promise.resolve(null);
    return this.#link.ask("call", name, given) as AnswerTo<Name>;
  }

  onExchange(path: string, accept: () => ByteStream, refuse: (status: number, text: string) => void): void {
    if (path !== CONTROL_PATH) return refuse(404, "no such exchange");
    if (!this.#isOpen) return refuse(503, "this controller is starting");
    this.#link.tell("open", this.#sockets.hold(accept()));
  }

  /** A controller may be killed at any time, so the thread is not asked. */
  async stop(): Promise<void> {
    this.#pinging.cancel();
    this.#link.close();
    this.#sockets.destroyAll();
    await this.#worker.terminate();
  }

  #services({ logger, network, credentials }: ThreadPorts): ToMain {
    return {
      ...this.#sockets.calls,
      onClusterUpdate: (clusterUpdate) => this.#events.onClusterUpdate(clusterUpdate),
      onVitals: (vitals) => {
        this.#isOpen = vitals.isOpen;
        this.#events.onVitals(vitals);
      },
      probe: (...given) => network.probe(...given),
      post: (...given) => network.post(...given),
      // The agent of a proxy cannot be sent to a thread.
      credentials: () =>
        credentials().then(
          ({ agent: _, ...rest }) => rest,
          (error: Error) => error,
        ),
      log: (level, ...line) => logger[level](...line),
    };
  }

  #ping(): void {
    if (++this.#unansweredPings * PING_MS > STANDSTILL_MS) {
      const isFull = this.heap.usedBytes > this.heap.limitBytes * FULL_SHARE;
      return this.#events.onBreakdown(isFull ? "outOfMemory" : "standstill", `no response for ${STANDSTILL_MS} ms`);
    }
    void this.#link.ask("ping").then(() => (this.#unansweredPings = 0));
    // V8 interrupts the thread for this, so a busy one answers too. One that has ended tells that by its error.
    this.#worker.getHeapStatistics().then(
      ({ used_heap_size: usedBytes }) => (this.heap = { ...this.heap, usedBytes }),
      () => {},
    );
  }
}
