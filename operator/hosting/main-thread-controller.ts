import { reasonOf } from "#adapters/process-end.ts";
import type { ByteStream } from "#ports/network.ts";
import type { ClusterControlOptions } from "../ports/cluster-control.ts";
import { BugFence } from "./bug-fence.ts";
import { SHARED_LINE_BYTES_MAX } from "./cluster-size.ts";
import type { AnswerTo, ControllerCalls, ControllerRun, RunSetup } from "./controller-run.ts";
import { HostedController, type HostedPorts } from "./hosted-controller.ts";

const NEWLINE = 0x0a;

/** The controller of a small cluster. It runs in the main thread, and reads its brokers' sockets itself. */
export class MainThreadController implements ControllerRun {
  readonly loaded = Promise.resolve();
  readonly heap = null;
  readonly #ports: HostedPorts;
  readonly #setup: RunSetup;
  readonly #fence: BugFence;
  /** Settles what is asked and has no answer yet. */
  readonly #unanswered = new Set<(answer: null) => void>();
  #hosted: HostedController | null = null;

  constructor(ports: HostedPorts, setup: RunSetup) {
    this.#fence = new BugFence((error) => setup.events.onBreakdown("bug", reasonOf(error)));
    this.#ports = { ...ports, clock: this.#fence.clock(ports.clock) };
    this.#setup = setup;
  }

  start(options: ClusterControlOptions): void {
    const { address, events } = this.#setup;
    const { onOutgrown } = events;
    this.#hosted = this.#fence.run(
      () =>
        new HostedController(this.#ports, options, {
          address,
          onClusterUpdate: (clusterUpdate) => BugFence.outside(() => events.onClusterUpdate(clusterUpdate)),
          onVitals: (vitals) => BugFence.outside(() => events.onVitals(vitals)),
          onOutgrown: onOutgrown === null ? null : () => BugFence.outside(onOutgrown),
        }),
    );
  }

  call<Name extends keyof ControllerCalls>(name: Name, ...given: Parameters<ControllerCalls[Name]>): AnswerTo<Name> {
    const hosted = this.#hosted;
    if (hosted === null) return Promise.resolve(null);
    return new Promise((resolve) => {
      this.#unanswered.add(resolve);
      void this.#fence
        .await((): AnswerTo<Name> => Reflect.apply(hosted[name], hosted, given))
        .then(resolve)
        .finally(() => this.#unanswered.delete(resolve));
    });
  }

  onExchange(path: string, accept: () => ByteStream, refuse: (status: number, text: string) => void): void {
    const hosted = this.#hosted;
    if (hosted === null) return refuse(503, "this controller is starting");
    let stream: ByteStream | null = null;
    this.#fence.run(() => hosted.onExchange(path, () => (stream = accept()), refuse));
    if (stream === null) return;
    this.#fence.enclose(stream);
    const { onOutgrown } = this.#setup.events;
    if (onOutgrown !== null) limitLines(stream, onOutgrown);
  }

  async stop(): Promise<void> {
    const hosted = this.#hosted;
    this.#hosted = null;
    if (hosted !== null) await this.#fence.await(() => hosted.stop());
    for (const resolve of this.#unanswered) resolve(null);
  }
}

/** Ends a stream before the controller parses a message that could fill the shared heap. */
function limitLines(stream: ByteStream, onTooLong: () => void): void {
  const { onData } = stream;
  let lineBytes = 0;
  stream.onData = (chunk) => {
    if (lineBytes + chunk.length > SHARED_LINE_BYTES_MAX) {
      stream.onData = () => {};
      stream.destroy();
      return onTooLong();
    }
    const end = chunk.lastIndexOf(NEWLINE);
    lineBytes = end < 0 ? lineBytes + chunk.length : chunk.length - end - 1;
    onData(chunk);
  };
}
