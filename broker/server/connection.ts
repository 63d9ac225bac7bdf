import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import { writeAndGiveBack } from "#base/memory-pool.ts";
import type { ByteStream } from "#ports/network.ts";
import type { BrokerContext } from "../handlers/context.ts";
import { type Handler, NO_LISTENER } from "../handlers/handler.ts";
import type { Deadline } from "../replication/deadlines.ts";
import { Meter } from "../quotas/meter.ts";
import { Toll } from "../quotas/toll.ts";
import { Client } from "../security/access-control.ts";
import { plainAddress } from "../security/host.ts";
import type { SaslSession } from "../security/sasl-session.ts";
import { type RequestHeader, type RequestStart, readRequestHeaderRest, readRequestStart } from "../wire/frame.ts";
import { isMalformed } from "../wire/malformed.ts";
import { Reader } from "../wire/reader.ts";
import { Answer, type AnswerOwner, type BegunRequest } from "./answer.ts";
import { AnswerQueue } from "./answer-queue.ts";
import { type FrameProblem, ownBytes } from "./frames.ts";
import { Inbox } from "./inbox.ts";
import { Mute } from "./mute.ts";
import type { ServerMetrics } from "./server-metrics.ts";

/** What one connection may keep in memory. While it has more, the broker does not read from the client. */
export interface ConnectionLimits {
  /** `socket.request.max.bytes`. A client that announces a larger request loses its connection. */
  readonly requestBytesMax: number;
  /** Requests begun and not answered. */
  readonly inFlightMax: number;
  /** Bytes of those requests; one is always allowed. */
  readonly inFlightBytesMax: number;
  /** Bytes of answers that the client has not taken. */
  readonly outputBytesMax: number;
}

export interface ConnectionShared {
  readonly broker: BrokerContext;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: ConnectionLimits;
  readonly metrics: ServerMetrics;
  /** What clients have sent that have not logged in yet. */
  readonly strangers: { bytes: number };
  /** By API key. */
  readonly handlers: ReadonlyMap<number, Handler>;
  /** The answer, in version 0, to an ApiVersions request of a version that is not served. */
  readonly apiVersionsRefusal: unknown;
  onClosed(connection: Connection): void;
  /** A handler threw, and its connection is closed. The process decides whether it goes on. */
  onBug(error: unknown): void;
}

/** Whose connection it is. */
interface ConnectionClient {
  readonly listener: string;
  /** Null where clients need not log in. */
  readonly session: SaslSession | null;
  /** Who it is until it has logged in, as "User:CN=billing". */
  readonly principal: string;
}

const PRODUCE_KEY = 0;
const API_VERSIONS_KEY = 18;
const SASL_AUTHENTICATE_KEY = 36;
const USER_PREFIX = "User:";
/** Kafka's `sasl.server.max.receive.size`: for clients that have not logged in. */
const LOGIN_BYTES_MAX = 512 * 1024;
/** What all clients that have not logged in may have sent together. A login takes a few hundred bytes. */
const STRANGERS_BYTES_MAX = 32 * 1024 * 1024;
/** One that has sent less goes on whatever others do. */
const STRANGER_BYTES_MIN = 16 * 1024;
/** A client that has not logged in by then loses its connection. */
const LOGIN_MS_MAX = 30_000;
const HTTP_ANSWER =
  "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: 50\r\n\r\n" +
  "This port speaks the Kafka protocol and not HTTP.\n";

/**
 * One client. Its requests are begun in the order in which they came, each when the handler of the one before has
 * returned: what that one appends stands in the log by then. Answers leave in the same order.
 */
export class Connection implements AnswerOwner {
  readonly #stream: ByteStream;
  readonly listener: string;
  readonly host: string;
  readonly remoteHost: string;
  /** Null where clients need not log in. */
  readonly session: SaslSession | null;
  #atDisconnect: Set<() => void> | null = null;
  /** Who it is without a login. */
  readonly #certified: string;
  readonly #loginLimit: Deadline | null = null;
  #client: Client | null = null;
  /** What the client uses of its quotas; null before the first request while there are any. */
  #meter: Meter | null = null;
  /** Null until the client is held back for the first time. */
  #mute: Mute | null = null;
  readonly #shared: ConnectionShared;
  readonly #inbox: Inbox;
  readonly #answers = new AnswerQueue();
  /** `open`: requests are begun. `closing`: none are begun, and ready answers leave. `gone`: the stream has ended. */
  #stage: "open" | "closing" | "gone" = "open";
  /** The last handler has returned a promise, and the next request waits for it. */
  #isHandlerRunning = false;
  /** The client has too much under way, or does not take its answers: the stream is not read from. */
  #isPaused = false;
  #isFlushDue = false;
  #idleSweeps = 0;
  /** What it has sent before its login; part of what all strangers have sent. */
  #strangeBytes = 0;

  constructor(stream: ByteStream, client: ConnectionClient, shared: ConnectionShared) {
    this.#stream = stream;
    this.listener = client.listener;
    this.session = client.session;
    this.#certified = client.principal;
    // Java writes an address without a host name as "/10.0.0.1". Kafka's tools show it like that.
    this.host = hostOf(stream.remote);
    this.remoteHost = `/${this.host}`;
    this.#shared = shared;
    const { requestBytesMax } = shared.limits;
    this.#inbox = new Inbox(client.session === null ? requestBytesMax : LOGIN_BYTES_MAX);
    if (client.session !== null) {
      this.#loginLimit = shared.broker.deadlines.after(LOGIN_MS_MAX, () => this.#endLogin());
    }
    // An arrow function here would keep a closed connection until the whole heap is collected (docs/adr/0009).
    stream.onData = this.#receive.bind(this);
    stream.onDrain = this.#drained.bind(this);
    stream.onClose = this.#gone.bind(this);
  }

  get atDisconnect(): Set<() => void> {
    this.#atDisconnect ??= new Set();
    return this.#atDisconnect;
  }

  /** Whose requests are begun now. */
  get principal(): string {
    return this.session?.principal ?? this.#certified;
  }

  get client(): Client | null {
    const { access } = this.#shared.broker;
    if (access === null || this.listener === NO_LISTENER) return null;
    const { principal } = this;
    if (this.#client?.principal !== principal) this.#client = new Client(access, { principal, host: this.host });
    return this.#client;
  }

  tollOf({ clientId }: RequestHeader): Toll | null {
    const { quotas } = this.#shared.broker;
    if (quotas.isOff || this.listener === NO_LISTENER) return null;
    const principal = this.session === null ? this.#certified : this.session.principal;
    if (principal === null) return null;
    const customer = { user: principal.slice(USER_PREFIX.length), clientId: clientId ?? "" };
    if (this.#meter?.customer.user !== customer.user || this.#meter.customer.clientId !== customer.clientId) {
      this.#meter = new Meter(quotas, customer);
    }
    return this.#meter.isFree ? null : new Toll(this.#meter);
  }

  get remote(): string {
    return this.#stream.remote;
  }

  /** Reads nothing from the client for so long. */
  holdBack(ms: number): void {
    if (ms <= 0 || this.#stage !== "open" || this.listener === NO_LISTENER) return;
    const { deadlines, quotas } = this.#shared.broker;
    this.#mute ??= new Mute({ clock: this.#shared.clock, deadlines, quotas }, () => this.#work());
    this.#mute.begin(ms);
    if (this.#mute.isOn) this.#pause();
  }

  /** Sends what is ready, then closes. */
  close(): void {
    this.#beginNoMore();
    this.#stream.close();
  }

  /** Called at regular intervals. Closes the connection at the third one in a row in which nothing moved. */
  sweep(): void {
    if (this.#answers.next?.state === "waiting") this.#idleSweeps = 0;
    else if (++this.#idleSweeps === 3) this.#stream.destroy();
  }

  #beginNoMore(): void {
    if (this.#stage === "open") this.#stage = "closing";
  }

  #receive(chunk: Uint8Array): void {
    if (this.#stage !== "open") return;
    this.#idleSweeps = 0;
    this.#shared.metrics.bytesIn.add(chunk.length);
    if (this.session?.principal === null && !this.#maySend(chunk.length)) {
      return this.#refuse("a client sent too much before its login", { bytes: this.#strangeBytes });
    }
    const isFirst = this.#inbox.isEmpty;
    this.#inbox.add(chunk);
    // Earlier chunks still wait. What ends their wait begins this one, too.
    if (!isFirst) return;
    this.#work();
    this.#inbox.keep();
  }

  /** Whether a client that has not logged in may send so much more. */
  #maySend(bytes: number): boolean {
    this.#strangeBytes += bytes;
    const { strangers } = this.#shared;
    strangers.bytes += bytes;
    return this.#strangeBytes <= STRANGER_BYTES_MIN || strangers.bytes <= STRANGERS_BYTES_MAX;
  }

  /** It has logged in, or is gone. */
  #isNoStranger(): void {
    this.#shared.strangers.bytes -= this.#strangeBytes;
    this.#strangeBytes = 0;
  }

  #drained(): void {
    this.#idleSweeps = 0;
    this.#work();
  }

  /** Begins requests for as long as there are whole ones and room for them. */
  #work(): void {
    while (this.#stage === "open" && !this.#inbox.isEmpty) {
      if (this.#isFull()) return this.#pause();
      const frame = this.#inbox.next();
      if (frame !== null) this.#begin(frame);
      else if (this.#inbox.problem !== null) return this.#refuseStream(this.#inbox.problem);
    }
    if (this.#isPaused && this.#stage === "open") {
      this.#isPaused = false;
      this.#stream.resume();
    }
  }

  /** Whether the next request has to wait. One request is always let in, however large. */
  #isFull(): boolean {
    const { limits } = this.#shared;
    const { length, requestBytes, readyBytes } = this.#answers;
    return (
      this.#isHandlerRunning ||
      this.#mute?.isOn === true ||
      length >= limits.inFlightMax ||
      (length > 0 && requestBytes >= limits.inFlightBytesMax) ||
      readyBytes + this.#stream.pendingBytes > limits.outputBytesMax
    );
  }

  #pause(): void {
    if (this.#isPaused) return;
    this.#isPaused = true;
    this.#stream.pause();
  }

  #endLogin(): void {
    if (this.session?.principal === null) this.#refuse("a client did not log in", {});
  }

  #begin(frame: Uint8Array): void {
    if (this.session?.takesBareToken === true) return this.#takeToken(frame);
    let start: RequestStart | null = null;
    try {
      const reader = new Reader(frame);
      start = readRequestStart(reader);
      this.#dispatch(start, reader);
    } catch (error) {
      if (!isMalformed(error)) throw error;
      this.#refuse("a request could not be read", {
        key: start?.apiKey,
        version: start?.apiVersion,
        why: String(error),
      });
    }
  }

  #dispatch(start: RequestStart, reader: Reader): void {
    const { apiKey: key, apiVersion: version } = start;
    if (this.session?.admits(key) === false) return this.#refuse("a request came without a login", { key, version });
    const handler = this.#shared.handlers.get(key);
    if (handler === undefined) return this.#refuse("a request of an unknown kind came", { key, version });
    if (version < handler.served.min || version > handler.served.max) {
      if (key === API_VERSIONS_KEY) return this.#refuseApiVersions(handler, start);
      return this.#refuse("a request came in a version that is not served", { key, version });
    }
    const header = readRequestHeaderRest(reader, start, handler.api);
    const body = handler.api.readRequest(this.#lasting(reader, handler), version);
    const startedAtMs = this.#shared.clock.monotonic();
    const answer = this.#enqueue({ header, handler, requestBytes: reader.end, startedAtMs });
    this.#run(handler, body, answer);
  }

  /** After the oldest handshake the messages of a login come without headers. */
  #takeToken(frame: Uint8Array): void {
    const handler = this.#shared.handlers.get(SASL_AUTHENTICATE_KEY);
    assert(handler !== undefined, "a broker that serves handshakes serves logins");
    const header = { apiKey: SASL_AUTHENTICATE_KEY, apiVersion: 0, correlationId: 0, clientId: null };
    const startedAtMs = this.#shared.clock.monotonic();
    const answer = this.#enqueue({ header, handler, requestBytes: frame.length, startedAtMs, isBareToken: true });
    this.#run(handler, { authBytes: ownBytes(frame) }, answer);
  }

  /**
   * The request in memory that its handler may keep. A produce copies what it keeps before it returns. The others may
   * look at their requests in a later turn, when the stream has used the chunk's memory again.
   */
  #lasting(reader: Reader, { api }: Handler): Reader {
    if (!this.#inbox.isView || !api.hasViewsInRequest || api.key === PRODUCE_KEY) return reader;
    return new Reader(ownBytes(reader.bytes), reader.at);
  }

  #enqueue(request: BegunRequest): Answer {
    const answer = new Answer(request, this);
    this.#answers.add(answer);
    return answer;
  }

  #run(handler: Handler, body: unknown, answer: Answer): void {
    // What brokers ask of each other is no change by a client.
    if (this.listener !== NO_LISTENER) answer.onSaid = this.#shared.broker.audit.watch(handler.api, body, this);
    const { toll } = answer;
    if (toll !== null && handler.api.key === PRODUCE_KEY) toll.produced(answer.requestBytes);
    let running: void | Promise<void>;
    try {
      running = handler.handle(body, answer, this.#shared.broker);
    } catch (error) {
      return this.#handlerThrew(handler, error);
    }
    // The answer may take a while, but no more requests are begun meanwhile.
    if (toll !== null) this.onToll(answer, toll);
    if (answer.throttleMs !== 0) this.holdBack(answer.throttleMs);
    if (running === undefined) return;
    this.#isHandlerRunning = true;
    running
      .catch((error: unknown) => this.#handlerThrew(handler, error))
      .finally(() => {
        this.#isHandlerRunning = false;
        // A client that has logged in may send as much as any.
        if (this.session !== null && this.session.principal !== null) {
          this.#inbox.requestBytesMax = this.#shared.limits.requestBytesMax;
          this.#isNoStranger();
        }
        this.#work();
      });
  }

  /** Closes the connection: the broker cannot make up an answer of the shape that the request demands. */
  #handlerThrew(handler: Handler, error: unknown): void {
    const stack = Error.isError(error) ? error.stack : undefined;
    this.#shared.logger.error("a request failed by a bug of the broker; its connection is closed", {
      api: handler.api.name,
      remote: this.remote,
      error: String(error),
      stack,
    });
    this.#beginNoMore();
    this.#stream.destroy();
    this.#shared.onBug(error);
  }

  /** Version 0 never changes its shape, so every client can read there which versions are served (KIP-511). */
  #refuseApiVersions(handler: Handler, { correlationId }: RequestStart): void {
    const header = { apiKey: API_VERSIONS_KEY, apiVersion: 0, correlationId, clientId: null };
    const startedAtMs = this.#shared.clock.monotonic();
    this.#enqueue({ header, handler, requestBytes: 0, startedAtMs }).answer(this.#shared.apiVersionsRefusal);
  }

  onToll(answer: Answer, toll: Toll): void {
    toll.took(this.#shared.clock.monotonic() - answer.startedAtMs);
    answer.holdBack(toll.throttleMs);
  }

  onFailed(answer: Answer, error: unknown): void {
    this.#handlerThrew(answer.handler, error);
  }

  onReady(answer: Answer): void {
    const { metrics, clock } = this.#shared;
    const latencyMs = clock.monotonic() - answer.startedAtMs;
    metrics.answered(answer.header.apiKey, { latencyMs, errorCode: answer.errorCode });
    this.#answers.countReady(answer);
    // It may have to wait for earlier answers. What the client asked behind it is not begun meanwhile.
    if (answer.state === "closing") this.#beginNoMore();
    if (this.#stage === "gone" || this.#isFlushDue || this.#answers.next !== answer) return;
    this.#isFlushDue = true;
    queueMicrotask(() => this.#flush());
  }

  /** Sends every answer whose turn has come, in one write. */
  #flush(): void {
    this.#isFlushDue = false;
    if (this.#stage === "gone") return;
    this.#stream.cork();
    let isLast = false;
    while (!isLast) {
      const answer = this.#answers.takeReady();
      if (answer === null) break;
      for (const chunk of answer.chunks) {
        this.#shared.metrics.bytesOut.add(chunk.length);
        writeAndGiveBack(this.#stream, chunk);
      }
      isLast = answer.state === "closing";
    }
    this.#stream.uncork();
    if (isLast) this.#closeBehindAnswer();
    else if (this.#isPaused) this.#work();
  }

  #closeBehindAnswer(): void {
    if (this.session?.principal === null) {
      this.#shared.metrics.refusals.add(1);
      const why = this.session.refusal ?? "the listener does not have its mechanism";
      this.#shared.logger.warn("a client could not log in; closing", { remote: this.remote, why });
    }
    this.close();
  }

  #refuseStream(problem: FrameProblem): void {
    if (problem.kind === "size") {
      const { size, sizeMax } = problem;
      return this.#refuse("a request was announced that is too large", { size, sizeMax });
    }
    if (problem.kind === "tls") return this.#refuse("a TLS client came to a port that speaks plain Kafka", {});
    this.#stream.write(Buffer.from(HTTP_ANSWER));
    this.#shared.metrics.refusals.add(1);
    this.#shared.logger.warn("an HTTP client came to the Kafka port; closing", { remote: this.remote });
    this.close();
  }

  #refuse(what: string, fields: Record<string, unknown>): void {
    this.#shared.metrics.refusals.add(1);
    this.#shared.logger.warn(`${what}; closing`, { remote: this.remote, ...fields });
    this.#beginNoMore();
    this.#inbox.clear();
    this.#stream.destroy();
  }

  #gone(): void {
    if (this.#stage === "gone") return;
    this.#stage = "gone";
    this.#loginLimit?.cancel();
    this.#isNoStranger();
    this.#mute?.cancel();
    this.#inbox.clear();
    this.#answers.abandonAll();
    for (const end of [...(this.#atDisconnect ?? [])]) end();
    this.#atDisconnect?.clear();
    this.#shared.onClosed(this);
  }
}

/** The address in "10.0.0.1:51324". */
export const hostOf = (remote: string): string => plainAddress(remote.replace(/:\d+$/, ""));
