import type { ServerResponse } from "node:http";
import { type Clock, every, type Timer } from "#base/clock.ts";
import type { StreamLine } from "../../api/api.ts";

const HEARTBEAT_MS = 5000;
/** How long a browser has to read the last line, before its connection is closed. */
const LAST_LINE_MS = 30_000;

/** A response of one JSON value per line. */
export class EventStream {
  readonly #response: ServerResponse;
  readonly #signal: AbortSignal;
  readonly #clock: Clock;
  readonly #heartbeat: Timer;
  #drained: PromiseWithResolvers<void> | null = null;

  /** @param signal  Must be aborted when the response closes, and before a `send` can follow `finish`. */
  constructor(response: ServerResponse, { signal, clock }: { signal: AbortSignal; clock: Clock }) {
    this.#response = response;
    this.#signal = signal;
    this.#clock = clock;
    // Both headers keep proxies from buffering the lines.
    const unbuffered = { "cache-control": "no-store, no-transform", "x-accel-buffering": "no" };
    response.writeHead(200, { "content-type": "application/x-ndjson", ...unbuffered }).flushHeaders();
    this.#heartbeat = every(clock, HEARTBEAT_MS, () => {
      if (!response.writableNeedDrain) this.#write({});
    });
    const wake = (): void => {
      this.#drained?.resolve();
      this.#drained = null;
    };
    response.on("drain", wake);
    signal.addEventListener("abort", wake);
  }

  /** Resolves when the connection can take more. Rejects with the signal's reason once it is aborted. */
  async send(event: unknown): Promise<void> {
    this.#signal.throwIfAborted();
    if (this.#write({ event })) return;
    await (this.#drained ??= Promise.withResolvers<void>()).promise;
    this.#signal.throwIfAborted();
  }

  finish(line: StreamLine<never>): void {
    const response = this.#response;
    this.#heartbeat.cancel();
    if (response.writableEnded || response.destroyed) return;
    response.end(`${JSON.stringify(line)}\n`);
    const timer = this.#clock.after(LAST_LINE_MS, () => response.destroy());
    response.once("close", () => timer.cancel());
  }

  #write(line: StreamLine<unknown>): boolean {
    return this.#response.write(`${JSON.stringify(line)}\n`);
  }
}
