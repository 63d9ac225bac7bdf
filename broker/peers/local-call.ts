import type { BrokerContext } from "../context/context.ts";
import { type Call, type Handler, NO_LISTENER } from "../handlers/handler.ts";
import type { Asked } from "#protocol/question.ts";

interface LocalRequest {
  readonly handler: Handler;
  readonly version: number;
  readonly body: unknown;
}

/** A request of this broker to itself: it runs the handler directly, without a socket and without encoding anything. */
class LocalCall implements Call<unknown> {
  readonly header: Call<unknown>["header"];
  readonly listener = NO_LISTENER;
  readonly remoteHost = "http";
  readonly session = null;
  readonly quotaCharge = null;
  readonly acceptsRanges = false;
  /** The broker does not disconnect from itself. */
  readonly atDisconnect = new Set<() => void>();
  readonly #settle: (asked: Asked<unknown>) => void;
  readonly #onBug: (error: unknown) => void;
  isOpen = true;
  onGone: () => void = () => {};
  onHurry: () => void = () => {};

  constructor(
    { handler, version }: LocalRequest,
    { settle, onBug }: { settle: (asked: Asked<unknown>) => void; onBug: (error: unknown) => void },
  ) {
    this.header = { apiKey: handler.api.key, apiVersion: version, correlationId: 0, clientId: null };
    this.#settle = settle;
    this.#onBug = onBug;
  }

  throttleFor(): void {}

  expectResponse(): void {}

  /** What was asked for over HTTP was judged where it came in. */
  may(): boolean {
    return true;
  }

  mayAny(): boolean {
    return true;
  }

  holds(): boolean {
    return true;
  }

  sees(): boolean {
    return true;
  }

  answer(response: unknown): void {
    this.#end({ kind: "answered", body: response });
  }

  answerLast(response: unknown): void {
    this.answer(response);
  }

  answerNothing(): void {
    this.#end({ kind: "lost" });
  }

  close(): void {
    this.#end({ kind: "lost" });
  }

  fail(error: unknown): void {
    if (!this.isOpen) return;
    this.#end({ kind: "lost" });
    this.#onBug(error);
  }

  #end(asked: Asked<unknown>): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.#settle(asked);
  }
}

/** Runs a handler of this broker. When the handler throws, the request counts as lost, and `onBug` gets the error. */
export function callHere(
  broker: BrokerContext,
  request: LocalRequest,
  onBug: (error: unknown) => void,
): Promise<Asked<unknown>> {
  return new Promise((settle) => {
    const call = new LocalCall(request, { settle, onBug });
    try {
      const running = request.handler.handle(request.body, call, broker);
      running?.catch((error: unknown) => call.fail(error));
    } catch (error) {
      call.fail(error);
    }
  });
}
