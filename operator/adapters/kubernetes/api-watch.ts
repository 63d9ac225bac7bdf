import type { KubeConfig, RequestContext } from "@kubernetes/client-node";
import { Watch } from "@kubernetes/client-node/dist/watch.js";
import { Agent, type Dispatcher } from "undici";
import { LineCutter } from "#base/line-cutter.ts";
import { answerOf, LONG_NUMBER, parsedJson } from "./api-request.ts";
import { serverOf } from "./kube-config.ts";

/** A line of a watch is one object, and the API server accepts none over 3 MiB. Escapes in JSON may multiply that. */
const LINE_BYTES_MAX = 32 * 1024 * 1024;
/**
 * `Watch` silently skips a line that it cannot parse. An event of this type is inserted after every line, so two in a
 * row reveal a skipped line, and no line has to be parsed twice. Its object is the start of the line.
 */
const END_OF_LINE = "END_OF_LINE";

const CLOSED = "the API server closed the stream";
const SILENT = "the stream timed out";

/** Whether a watch that closed for this reason was accepted by the API server, and then had no error. */
export const wasHealthy = (reason: string): boolean => reason === CLOSED || reason === SILENT;

export interface WatchRequest {
  /** Of the collection. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly silenceMsMax: number;
  /** An error that this throws is an uncaught exception. */
  readonly onEvent: (type: string | undefined, object: unknown) => void;
}

export interface ApiWatch {
  /** Resolves to the reason why the watch closed, which starts with the HTTP status if it was rejected. */
  readonly done: Promise<string>;
  close(): void;
}

/** Runs the library's `Watch`, and reports the errors that it ignores (ADR 67). */
export function openWatch(config: KubeConfig, { path, query, silenceMsMax, onEvent }: WatchRequest): ApiWatch {
  const { promise: done, resolve } = Promise.withResolvers<string>();
  let isOpen = true;
  let connection: Dispatcher | undefined;
  const end = (reason: string): void => {
    isOpen = false;
    resolve(reason);
    // `Watch` leaves its connection open, and cannot be aborted before the response.
    void connection?.destroy();
  };
  let isAccepted = false;
  const onDone = (error: Error | null): void => end(reasonOf(error, isAccepted));
  let previousType = END_OF_LINE;
  const deliver = (type: string, object: unknown): void => {
    if (!isOpen) return;
    const isRepeated = type === previousType;
    previousType = type;
    if (type !== END_OF_LINE) onEvent(type, object);
    else if (isRepeated) end(`received a line that is not valid JSON: ${String(object)}`);
  };
  const checked = {
    getCurrentCluster: () => ({ server: serverOf(config) }),
    async applySecurityAuthentication(context: RequestContext): Promise<void> {
      await config.applySecurityAuthentication(context);
      if (!isOpen) throw new Error("closed");
      connection = context.getDispatcher() ?? new Agent();
      // Lines are checked before `fetch` would decompress them. HTTP/2 has nothing to multiplex here.
      context.setHeaderParam("accept-encoding", "identity");
      const http1 = { allowH2: false };
      const hooks = { end, onAccepted: () => void (isAccepted = true) };
      context.setDispatcher(
        connection.compose((next) => (sent, to) => next({ ...sent, ...http1 }, checking(to, hooks))),
      );
    },
  };
  const watch = new Watch(checked as KubeConfig);
  // The default of 30 s is shorter than the interval between bookmarks.
  watch["requestTimeoutMs"] = silenceMsMax;
  // Microtasks keep the order of the callbacks, and run outside the `try` in which `Watch` discards their errors.
  watch
    .watch(
      path,
      query,
      (type, object) => queueMicrotask(() => deliver(type, object)),
      (error) => queueMicrotask(() => onDone(error)),
    )
    .catch(onDone);
  return { done, close: () => end("closed") };
}

function reasonOf(error: Error | null, isAccepted: boolean): string {
  if (error === null) return CLOSED;
  if (error.name === "TimeoutError") return isAccepted ? SILENT : "the request timed out";
  // `fetch` reports every network error as "fetch failed".
  return Error.isError(error.cause) ? error.cause.message : error.message;
}

/** Passes complete lines of a limited size on to `Watch`, and reads the API server's message from a rejection. */
function checking(
  to: Dispatcher.DispatchHandler,
  { end, onAccepted }: { end(reason: string): void; onAccepted(): void },
): Dispatcher.DispatchHandler {
  const lines = new LineCutter();
  let rejection: { status: number; bytes: Buffer } | null = null;
  return {
    onRequestStart: (...given) => to.onRequestStart?.(...given),
    onResponseError: (...given) => to.onResponseError?.(...given),
    onResponseStart(controller, status, ...rest) {
      if (status === 200) onAccepted();
      if (status > 200) rejection = { status, bytes: Buffer.alloc(0) };
      else to.onResponseStart?.(controller, status, ...rest);
    },
    onResponseData(controller, chunk) {
      if (rejection === null) {
        const text = Array.from(lines.push(chunk), (line) => markedLine(line.toString())).join("");
        // `Watch` would also split lines at these two characters, which JSON allows in strings.
        const escaped = text.replaceAll("\u2028", "\\u2028").replaceAll("\u2029", "\\u2029");
        if (text !== "") to.onResponseData?.(controller, Buffer.from(escaped));
      } else rejection.bytes = Buffer.concat([rejection.bytes, chunk]);
      if ((rejection?.bytes.length ?? lines.restBytes) > LINE_BYTES_MAX) end(`a line exceeds ${LINE_BYTES_MAX} bytes`);
    },
    onResponseEnd(controller, trailers) {
      if (rejection === null) return to.onResponseEnd?.(controller, trailers);
      const { message } = answerOf(rejection.status, String(rejection.bytes));
      to.onResponseError?.(controller, new Error(`${rejection.status}: ${message}`));
    },
  };
}

const markedLine = (line: string): string =>
  line === ""
    ? ""
    : `${quoteLargeIntegers(line)}\n${JSON.stringify({ type: END_OF_LINE, object: line.slice(0, 100) })}\n`;

/** `Watch` would round integers above 2^53. */
function quoteLargeIntegers(line: string): string {
  try {
    return LONG_NUMBER.test(line) ? JSON.stringify(parsedJson(line)) : line;
  } catch {
    return line;
  }
}
