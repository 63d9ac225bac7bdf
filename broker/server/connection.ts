import { assert } from "#base/assert.ts";
import { isInMemory } from "#base/file-range.ts";
import type { ByteStream } from "#ports/network.ts";
import { type Handler, NO_LISTENER } from "../handlers/handler.ts";
import type { RequestQuotaCharge } from "../quotas/request-quota-charge.ts";
import { type RequestStart, readRequestHeaderRest, readRequestStart } from "#protocol/frame.ts";
import { isMalformed } from "#protocol/malformed.ts";
import { Reader } from "#protocol/reader.ts";
import { decodedBytesOf, limitRequest } from "#protocol/request-limits.ts";
import { InFlightRequest, type RequestOwner, type StartedRequest } from "./in-flight-request.ts";
import { ResponseQueue } from "./response-queue.ts";
import type { ConnectionClient, ConnectionShared } from "./connection-shared.ts";
import { type FrameProblem, ownBytes, VIEW_BYTES_MAX } from "#protocol/frames.ts";
import { callHandler, callHandlerInParts, callHandlerLater } from "./call-handler.ts";
import { ConnectionIdentity } from "./connection-identity.ts";
import { LOGIN_BYTES_MAX, PreAuthLimits } from "./pre-auth-limits.ts";
import { Inbox } from "./inbox.ts";
import { MemoryAccount } from "./memory-account.ts";
import { ConnectionThrottle } from "./connection-throttle.ts";
import {
  API_VERSIONS_KEY,
  hasSmallResponse,
  isQuick,
  PRODUCE_KEY,
  SASL_AUTHENTICATE_KEY,
  waitsForRebalance,
  weightOf,
} from "./request-kinds.ts";
import { cutFor, PART_ENTRIES } from "./request-parts.ts";

/**
 * A connection's only request in flight is exempt from the memory budget up to this decoded size, so that heartbeats
 * never wait for memory.
 */
const FREE_DECODED_BYTES = 8 * 1024;
/**
 * With more requests than this in flight, even a cheap request counts as long work (see `TimeSlices`): one socket read
 * can deliver thousands of them.
 */
const QUICK_DEPTH_MAX = 128;
const HTTP_ANSWER =
  "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: 50\r\n\r\n" +
  "This port speaks the Kafka protocol and not HTTP.\n";

/**
 * The flow control of one client connection: when a request starts, when responses are sent, and when the connection
 * closes. Requests start in arrival order, each after the previous handler has returned, so the previous request's
 * records are already in the log. Responses are sent in the same order.
 */
export class Connection extends ConnectionIdentity implements RequestOwner {
  readonly #stream: ByteStream;
  readonly openedAtMs: number;
  lastFetch: RequestOwner["lastFetch"] = null;
  firstPartition: RequestOwner["firstPartition"] = null;
  isLibrdkafka = false;
  stallLimit: RequestOwner["stallLimit"] = null;
  #atDisconnect: Set<() => void> | null = null;
  /** Null if the listener does not require SASL authentication. */
  readonly #preAuth: PreAuthLimits | null = null;
  /** Null until the client is throttled for the first time. */
  #throttle: ConnectionThrottle | null = null;
  readonly #shared: ConnectionShared<Connection>;
  readonly #inbox: Inbox;
  readonly #answers = new ResponseQueue();
  /** `open`: requests are started. `closing`: only ready responses are sent. `gone`: the stream is closed. */
  #stage: "open" | "closing" | "gone" = "open";
  /** The request whose handler has returned a promise; the next request waits for it. */
  #running: InFlightRequest | null = null;
  readonly #account: MemoryAccount;
  /** A complete request that waits for memory or for a time slice. */
  #parked: Uint8Array | null = null;
  #waitsForSlice = false;
  /** The last request was expensive, so the next one may have to wait for a time slice even if its API is cheap. */
  #wasLong = false;
  /** Reading is paused: the client has too much in flight, or is not reading its responses. */
  #isPaused = false;
  #isFlushDue = false;
  #idleSweeps = 0;

  constructor(stream: ByteStream, client: ConnectionClient, shared: ConnectionShared<Connection>) {
    super(client, stream.remote, shared.broker);
    this.#stream = stream;
    this.#shared = shared;
    this.openedAtMs = shared.clock.monotonic();
    const { requestBytesMax } = shared.limits;
    this.#inbox = new Inbox(client.session === null ? requestBytesMax : LOGIN_BYTES_MAX, this, shared.memory.slabs);
    stream.readPlanner = this.#inbox;
    this.#account = new MemoryAccount(shared, this, stream);
    if (client.session !== null) {
      this.#preAuth = new PreAuthLimits(shared.unauthenticated, shared.broker.deadlines, () => this.#endLogin());
    }
    // Arrow functions here would keep a closed connection in memory until the next full GC (docs/adr/0009).
    stream.onData = this.#receive.bind(this);
    stream.onDrain = this.#drained.bind(this);
    stream.onClose = this.#gone.bind(this);
  }

  get atDisconnect(): Set<() => void> {
    return (this.#atDisconnect ??= new Set());
  }

  /** Brokers fetch for HTTP clients, so they need every CRC checked. */
  get acceptsRanges(): boolean {
    return this.#stream.writeRange !== undefined && this.listener !== NO_LISTENER;
  }

  get remote(): string {
    return this.#stream.remote;
  }

  /** Throttles the client: reads nothing from the connection for `ms`. */
  throttleFor(ms: number): void {
    if (ms <= 0 || this.#stage !== "open" || this.listener === NO_LISTENER) return;
    const { deadlines, quotas } = this.#shared.broker;
    this.#throttle ??= new ConnectionThrottle({ clock: this.#shared.clock, deadlines, quotas }, () => this.#work());
    this.#throttle.begin(ms);
    if (this.#throttle.isOn) this.#pause();
  }

  /** Sends the responses that are ready, then closes the connection. */
  close(): void {
    this.#stopStartingRequests();
    if (this.#isFlushDue) this.#flush();
    this.#stream.close();
  }

  /** Called at regular intervals. Closes the connection on the third consecutive call without activity. */
  sweep(): void {
    if (this.#answers.next?.state === "waiting" || this.#account.isWaiting) this.#idleSweeps = 0;
    else if (++this.#idleSweeps === 3) this.#stream.destroy();
  }

  /** Whether the request memory budget applies. Brokers are exempt; unauthenticated clients have a separate limit. */
  #isBudgeted(): boolean {
    return this.listener !== NO_LISTENER && this.session?.principal !== null;
  }

  reserveFrame(sizeBytes: number): boolean {
    return !this.#isBudgeted() || this.#account.takeFrame(sizeBytes);
  }

  onMemoryGranted(): void {
    this.#work();
  }

  get account(): MemoryAccount | null {
    return this.#isBudgeted() ? this.#account : null;
  }

  /** While connections wait for memory: completes long polls that hold it, and closes a stalled connection. */
  reclaimMemory(): void {
    const answers = this.#answers.all();
    const holdsResponses = this.#answers.readyBytes > 0 && this.#account.isOutputContended;
    for (const answer of answers) {
      if (holdsResponses || (answer.charge !== null && this.#account.isContended(answer.charge))) answer.onHurry();
    }
    this.#countOutput();
    const transfer = this.#account.stalledTransfer();
    if (transfer !== null) this.#refuse(`stalled ${transfer} holds memory that other clients are waiting for`, {});
  }

  #countOutput(): void {
    if (this.#stage === "gone" || this.listener === NO_LISTENER) return;
    this.#account.setOutput(this.#answers.readyBytes + this.#stream.pendingBytes);
  }

  /** A running handler holds its request's memory, even after it has responded or the client has disconnected. */
  #release(answer: InFlightRequest): void {
    if (answer.charge === null || answer === this.#running) return;
    this.#account.release(answer.charge);
    answer.charge = null;
  }

  #stopStartingRequests(): void {
    if (this.#stage !== "open") return;
    this.#stage = "closing";
    this.#parked = null;
    this.#account.dropNext();
  }

  #receive(chunk: Uint8Array): void {
    if (this.#stage !== "open") return;
    this.#idleSweeps = 0;
    this.#shared.metrics.bytesIn.add(chunk.length);
    if (this.session?.principal === null && !this.#preAuth!.admit(chunk.length)) {
      return this.#refuse("client sent too much data before authenticating", { bytes: this.#preAuth!.bytes });
    }
    this.#account.onReceived(chunk.length);
    const isFirst = this.#inbox.isEmpty;
    this.#inbox.add(chunk);
    // Earlier chunks are still waiting. This chunk is processed when they are.
    if (!isFirst) return;
    this.#work();
    this.#inbox.keep();
  }

  #drained(): void {
    this.#idleSweeps = 0;
    this.#countOutput();
    this.#work();
  }

  /** Starts requests while complete requests are available and the limits allow. */
  #work(): void {
    while (this.#stage === "open" && (this.#parked !== null || !this.#inbox.isEmpty)) {
      if (this.#waitsForSlice || this.#account.isWaiting) return this.#pause();
      if (this.#parked === null && this.#isFull()) {
        // Memory that was granted meanwhile would stay unused for as long as the client is throttled or does not read.
        this.#account.dropClaim();
        return this.#pause();
      }
      const frame = this.#parked ?? this.#inbox.next();
      if (frame !== null) this.#begin(frame);
      else if (this.#inbox.problem !== null) return this.#refuseStream(this.#inbox.problem);
    }
    if (this.#isPaused && this.#stage === "open") {
      this.#isPaused = false;
      this.#stream.resume();
    }
  }

  /** Whether the next request has to wait. One request is always admitted, however large. */
  #isFull(): boolean {
    const { limits } = this.#shared;
    const { length, requestBytes, readyBytes } = this.#answers;
    return (
      this.#running !== null ||
      this.#throttle?.isOn === true ||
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
    if (this.session?.principal !== null) return;
    // A health probe sends nothing.
    if (this.#preAuth!.bytes === 0) this.#abort();
    else this.#refuse("client did not authenticate in time", { listener: this.listener });
  }

  /** A frame in a slab stays valid until its handler has returned, or until the handler's promise has settled. */
  #begin(frame: Uint8Array): void {
    const lease = this.#inbox.takeLease();
    this.#decode(frame);
    if (this.#running === null) lease?.release();
    else this.#running.frameLease = lease;
  }

  #decode(frame: Uint8Array): void {
    const isOwn = this.#parked !== null || !this.#inbox.isView;
    this.#parked = null;
    this.#account.onFrameComplete();
    if (this.session?.takesBareToken === true) return this.#takeToken(frame);
    const startedAtMs = this.#shared.clock.monotonic();
    let start: RequestStart | null = null;
    try {
      const reader = new Reader(frame);
      start = readRequestStart(reader);
      if (this.#dispatch(start, { reader, isOwn, startedAtMs }) === false)
        this.#parked = isOwn ? frame : ownBytes(frame);
    } catch (error) {
      if (!isMalformed(error)) throw error;
      this.#shared.broker.slices.spendSince(startedAtMs);
      this.#refuse("malformed request", {
        key: start?.apiKey,
        version: start?.apiVersion,
        why: String(error),
      });
    }
  }

  /** Returns false when the request has to wait for memory or for a time slice. It is then decoded again. */
  #dispatch(start: RequestStart, frame: { reader: Reader; isOwn: boolean; startedAtMs: number }): false | void {
    const { apiKey: key, apiVersion: version } = start;
    if (this.session?.admits(key) === false) {
      const { principal } = this.session;
      if (principal === null) return this.#refuseWithoutSasl();
      return this.#refuse("SASL session has expired, or its password was revoked", { principal, key, version });
    }
    const handler = this.#shared.handlers.get(key);
    if (handler === undefined) return this.#refuse("request with an unknown API key", { key, version });
    if (version < handler.served.min || version > handler.served.max) {
      if (key === API_VERSIONS_KEY) return this.#refuseApiVersions(handler, start);
      return this.#refuse("request with an unsupported API version", { key, version });
    }
    const { slices } = this.#shared.broker;
    const { startedAtMs } = frame;
    const isLargeFrame = frame.reader.end > VIEW_BYTES_MAX;
    if (slices.isUsedUp && (isLargeFrame || !isQuick(key) || this.#wasLong)) return this.#waitForSlice();
    const reader = limitRequest(frame.isOwn ? frame.reader : retained(frame.reader, handler), handler.api.name);
    const header = readRequestHeaderRest(reader, start, handler.api);
    const body = handler.api.readRequest(reader, version);
    const isLong = reader.entries > PART_ENTRIES || !isQuick(key) || this.#answers.length > QUICK_DEPTH_MAX;
    this.#wasLong = isLong;
    if (!this.#takeMemory(key, decodedBytesOf(reader, handler.api.name) * weightOf(key))) {
      if (isLong) slices.spendSince(startedAtMs);
      return false;
    }
    const answer = this.#enqueue({ header, handler, requestBytes: reader.end, startedAtMs });
    if (!isLong) return this.#run(handler, body, answer);
    slices.spendSince(startedAtMs);
    const cut = reader.entries > PART_ENTRIES && this.listener !== NO_LISTENER && cutFor(handler.api.name, body);
    if (cut) return this.#await(answer, callHandlerInParts({ body, answer, cut }, this, this.#shared));
    // Decoding has used up the time slice, so a large request is handled later. A small request is handled now: it may
    // be a view on the socket's buffer, which the next read overwrites.
    if (slices.isUsedUp && isLargeFrame) return this.#await(answer, callHandlerLater(body, answer, this, this.#shared));
    const decodedAtMs = this.#shared.clock.monotonic();
    this.#run(handler, body, answer);
    slices.spendSince(decodedAtMs);
  }

  #takeMemory(key: number, decodedBytes: number): boolean {
    if (!this.#isBudgeted()) return true;
    const isFree = decodedBytes === 0 || (decodedBytes <= FREE_DECODED_BYTES && this.#answers.length === 0);
    if (!isFree && !this.#account.takeDecoded(decodedBytes)) return false;
    return hasSmallResponse(key) || this.#account.takeResponseTurn();
  }

  #waitForSlice(): false {
    this.#waitsForSlice = true;
    void this.#shared.broker.slices.wait().then(() => {
      this.#waitsForSlice = false;
      this.#work();
    });
    return false;
  }

  /** After SaslHandshake v0, SASL tokens arrive without request headers. */
  #takeToken(frame: Uint8Array): void {
    const handler = this.#shared.handlers.get(SASL_AUTHENTICATE_KEY);
    assert(handler !== undefined, "a broker that supports SaslHandshake supports SaslAuthenticate");
    const header = { apiKey: SASL_AUTHENTICATE_KEY, apiVersion: 0, correlationId: 0, clientId: null };
    const startedAtMs = this.#shared.clock.monotonic();
    const answer = this.#enqueue({ header, handler, requestBytes: frame.length, startedAtMs, isBareToken: true });
    this.#run(handler, { authBytes: ownBytes(frame) }, answer);
  }

  #enqueue(request: StartedRequest): InFlightRequest {
    const answer = new InFlightRequest(request, this);
    answer.charge = this.#account.start();
    this.#answers.add(answer);
    return answer;
  }

  #run(handler: Handler, body: unknown, answer: InFlightRequest): void {
    const running = callHandler(body, answer, this, this.#shared);
    if (running !== undefined) this.#await(answer, running);
    else if (waitsForRebalance(handler.api.key)) this.#release(answer);
  }

  /** The connection's next request waits for `running`. */
  #await(answer: InFlightRequest, running: Promise<void>): void {
    const { handler } = answer;
    this.#running = answer;
    running
      .catch((error: unknown) => this.#handlerThrew(handler, error))
      .finally(() => {
        this.#running = null;
        answer.frameLease?.release();
        if (!answer.isOpen || waitsForRebalance(handler.api.key)) this.#release(answer);
        // An authenticated client gets the normal request size limit.
        if (this.session !== null && this.session.principal !== null) {
          this.#inbox.requestBytesMax = this.#shared.limits.requestBytesMax;
          this.#preAuth!.releaseBytes();
        }
        this.#work();
      });
  }

  /** Closes the connection: the broker cannot build a response of the shape that the request requires. */
  #handlerThrew(handler: Handler, error: unknown): void {
    const stack = Error.isError(error) ? error.stack : undefined;
    this.#shared.logger.error("request failed with an internal error (a bug in the broker); closing the connection", {
      api: handler.api.name,
      remote: this.remote,
      error: String(error),
      stack,
    });
    this.#stopStartingRequests();
    this.#stream.destroy();
    this.#shared.onBug(error);
  }

  /** The version 0 response never changes, so every client can read the supported versions from it (KIP-511). */
  #refuseApiVersions(handler: Handler, { correlationId }: RequestStart): void {
    const header = { apiKey: API_VERSIONS_KEY, apiVersion: 0, correlationId, clientId: null };
    const startedAtMs = this.#shared.clock.monotonic();
    this.#enqueue({ header, handler, requestBytes: 0, startedAtMs }).answer(this.#shared.apiVersionsRefusal);
  }

  onQuotaCharge(answer: InFlightRequest, quotaCharge: RequestQuotaCharge): void {
    quotaCharge.took(this.#shared.clock.monotonic() - answer.startedAtMs);
    answer.throttleFor(quotaCharge.throttleMs);
  }

  onFailed(answer: InFlightRequest, error: unknown): void {
    this.#handlerThrew(answer.handler, error);
  }

  onReady(answer: InFlightRequest): void {
    const { metrics, clock } = this.#shared;
    const latencyMs = clock.monotonic() - answer.startedAtMs;
    metrics.answered(answer.header.apiKey, { latencyMs, errorCode: answer.errorCode });
    this.#answers.countReady(answer);
    this.#countOutput();
    this.#release(answer);
    // The response may have to wait for earlier responses. Later requests are not started meanwhile.
    if (answer.state === "closing") this.#stopStartingRequests();
    // At the end of the turn a file range would be copied into memory (docs/adr/0050).
    if (!answer.chunks.every(isInMemory)) queueMicrotask(() => this.#flush());
    if (this.#stage === "gone" || this.#isFlushDue || this.#answers.next !== answer) return;
    this.#isFlushDue = true;
    this.#shared.clock.soon(() => this.#flush());
  }

  /** Sends all responses that are ready and next in order: one write for each turn of the event loop. */
  #flush(): void {
    if (this.#stage === "gone" || !this.#isFlushDue) return;
    this.#isFlushDue = false;
    const isLast = this.#answers.writeReady(this.#stream, this.#shared.metrics);
    this.#countOutput();
    if (isLast) this.close();
    else if (this.#isPaused) this.#work();
  }

  #refuseStream(problem: FrameProblem): void {
    if (problem.kind === "size") {
      return this.#refuse("request size exceeds the limit", { size: problem.size, sizeMax: problem.sizeMax });
    }
    if (problem.kind === "tls") return this.#refuse("TLS client connected to a plaintext listener", {});
    this.#stream.write(Buffer.from(HTTP_ANSWER));
    this.#shared.metrics.refusals.add(1);
    this.#shared.logger.warn("HTTP client connected to the Kafka port; closing the connection", {
      remote: this.remote,
    });
    this.close();
  }

  #refuse(what: string, fields: Record<string, unknown>): void {
    this.#shared.logger.warn(`${what}; closing the connection`, { remote: this.remote, ...fields });
    this.#abort();
  }

  #refuseWithoutSasl(): void {
    this.#shared.onMissingSasl(this);
    this.#abort();
  }

  #abort(): void {
    this.#shared.metrics.refusals.add(1);
    this.#stopStartingRequests();
    this.#inbox.clear();
    this.#stream.destroy();
  }

  #gone(): void {
    if (this.#stage === "gone") return;
    this.#stage = "gone";
    this.#preAuth?.close();
    this.stallLimit?.cancel();
    this.#throttle?.cancel();
    this.#inbox.clear();
    this.#parked = null;
    this.#account.close();
    for (const answer of this.#answers.all()) this.#release(answer);
    this.#answers.abandonAll();
    for (const end of [...(this.#atDisconnect ?? [])]) end();
    this.#atDisconnect?.clear();
    this.#shared.onClosed(this);
  }
}

/**
 * Copies a request that is a view on reused memory into memory that its handler may keep. Produce needs no copy,
 * because it copies or leases what it keeps. Other handlers may read their requests asynchronously.
 */
const retained = (reader: Reader, { api }: Handler): Reader =>
  api.hasViewsInRequest && api.key !== PRODUCE_KEY ? new Reader(ownBytes(reader.bytes), reader.at) : reader;
