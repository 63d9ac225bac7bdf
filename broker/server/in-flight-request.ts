import { NO_ITEMS } from "#base/empty.ts";
import type { Operation, ResourceType } from "#contract/acls.ts";
import { type Chunk, isInMemory } from "#base/file-range.ts";
import { type Lease, leaseOf, outsideSlabs, releaseAll } from "#base/slab-pool.ts";
import type { TimeSlices } from "#base/time-slices.ts";
import type { BrokerContext } from "../context/context.ts";
import type { Call, ConnectionState, Handler, ResponseWaiter } from "../handlers/handler.ts";
import type { RequestQuotaCharge } from "../quotas/request-quota-charge.ts";
import type { ByteCounter } from "../replication/rack-traffic.ts";
import type { Client } from "../security/access-control.ts";
import type { SaslSession } from "../security/sasl-session.ts";
import type { SaslAuthenticateResponse } from "#protocol/apis/36-sasl-authenticate.ts";
import { type RequestHeader, SIZE_BYTES, writeResponse } from "#protocol/frame.ts";
import { firstErrorIn } from "./first-error.ts";
import type { MemoryAccount, RequestCharge } from "./memory-account.ts";
import { isRepeatable } from "./request-kinds.ts";

/** A larger request is not repeated, because it would hold its decoded form while it waits. */
const REPEATED_DECODED_BYTES_MAX = 8 * 1024;
/** About 16,000 entries. The response to a larger request is encoded in a time slice of its own. */
const INLINE_DECODED_BYTES_MAX = 4 * 1024 * 1024;

/** The connection that a request belongs to. */
export interface RequestOwner extends ConnectionState {
  readonly listener: string;
  readonly remoteHost: string;
  readonly session: SaslSession | null;
  readonly acceptsRanges: boolean;
  /** The client whose ACLs apply to the requests that start now; null where no ACLs apply. */
  readonly client: Client | null;
  /** Null when no quota applies to the client that sends such a request. */
  quotaChargeOf(header: RequestHeader): RequestQuotaCharge | null;
  /** The response to a request with a quota charge is about to be written. */
  onQuotaCharge(answer: InFlightRequest, quotaCharge: RequestQuotaCharge): void;
  /** Throttles the client: reads nothing from the connection for `ms`. */
  throttleFor(ms: number): void;
  /** Null if the memory budget does not apply to the connection. */
  readonly account: MemoryAccount | null;
  onReady(answer: InFlightRequest): void;
  onFailed(answer: InFlightRequest, error: unknown): void;
}

/**
 * - `waiting`: the handler has not responded yet.
 * - `ready`: `chunks` are to be sent; there are none when the client expects no response.
 * - `closing`: the connection closes after `chunks`, or instead of a response.
 * - `abandoned`: the client disconnected before the response.
 */
type State = "waiting" | "ready" | "closing" | "abandoned";

/** What a connection knows about a request when it starts it. */
export interface StartedRequest {
  readonly header: RequestHeader;
  readonly handler: Handler;
  readonly requestBytes: number;
  readonly startedAtMs: number;
  /** A SASL token that arrived without a request header (KIP-43). Its response has no header either. */
  readonly isBareToken?: boolean;
}

/** One request in flight, as its handler sees it, and then its response. */
export class InFlightRequest implements Call<unknown> {
  readonly header: RequestHeader;
  readonly handler: Handler;
  readonly listener: string;
  readonly remoteHost: string;
  readonly session: SaslSession | null;
  readonly #isBareToken: boolean;
  /** The client's identity when the request started: it may reauthenticate before the response. */
  readonly client: Client | null;
  readonly quotaCharge: RequestQuotaCharge | null;
  /** The throttle time of the response. */
  throttleMs = 0;
  readonly requestBytes: number;
  readonly startedAtMs: number;
  readonly #owner: RequestOwner;
  state: State = "waiting";
  isSynchronous = false;
  sharesWithProducer = false;
  chunks: readonly Chunk[] = NO_ITEMS;
  /** The leases on the slabs of `chunks`. */
  #leases: Lease[] | undefined;
  /** The lease on the request's bytes, while its handler's promise is pending. */
  frameLease: Lease | null = null;
  /** The first error code in the response; 0 when there is none. */
  errorCode = 0;
  onGone: () => void = ignore;
  onHurry: () => void = ignore;
  /** The request's share of the memory budget; null if it has none. */
  charge: RequestCharge | null = null;
  /** Called with the handler's response, even if the client has disconnected meanwhile. */
  onResponse: ((response: unknown) => void) | null = null;
  /** What is needed to handle the request a second time; null if its response must not be dropped. */
  #repeat: { readonly body: unknown; readonly broker: BrokerContext; isDue: boolean } | null = null;
  /** Null if the response is encoded immediately. */
  #encodingSlices: TimeSlices | null = null;
  #byteCounter: ByteCounter | null = null;

  constructor(request: StartedRequest, owner: RequestOwner) {
    this.header = request.header;
    this.handler = request.handler;
    this.listener = owner.listener;
    this.remoteHost = owner.remoteHost;
    this.session = owner.session;
    this.client = owner.client;
    this.quotaCharge = owner.quotaChargeOf(request.header);
    this.#isBareToken = request.isBareToken ?? false;
    this.requestBytes = request.requestBytes;
    this.startedAtMs = request.startedAtMs;
    this.#owner = owner;
  }

  get atDisconnect(): Set<() => void> {
    return this.#owner.atDisconnect;
  }

  get connection(): ConnectionState {
    return this.#owner;
  }

  get acceptsRanges(): boolean {
    return this.#owner.acceptsRanges;
  }

  get acceptsSlabs(): true {
    return true;
  }

  /** Keeps the response's bytes valid until `releaseChunks`. A response that may wait for long gets copies. */
  keepChunks(mustWait: boolean): void {
    for (let index = 0; index < this.chunks.length; index++) {
      const chunk = this.chunks[index]!;
      const lease = isInMemory(chunk) ? leaseOf(chunk) : null;
      if (lease === null) continue;
      (this.#leases ??= []).push(lease);
      if (!mustWait || lease.tryWait()) continue;
      this.chunks = this.chunks.map((one) => (isInMemory(one) ? outsideSlabs(one) : one));
      return this.releaseChunks();
    }
  }

  releaseChunks(): void {
    releaseAll(this.#leases);
  }

  throttleFor(ms: number): void {
    this.throttleMs = Math.max(this.throttleMs, Math.ceil(ms));
  }

  countBytes(counter: ByteCounter): void {
    counter.bytes += SIZE_BYTES + this.requestBytes;
    this.#byteCounter = counter;
  }

  expectResponse(bytes: number): void {
    const { account } = this.#owner;
    if (this.isOpen && account !== null) this.charge = account.expectResponse(this.charge, bytes);
  }

  recordBytesMax(minBytes: number): number | undefined {
    return this.#owner.account?.recordBytesMax(this.charge, minBytes);
  }

  reserveResponse(bytes: number, waiter: ResponseWaiter): boolean {
    return !this.isOpen || (this.#owner.account?.reserveResponse(this, bytes, waiter) ?? true);
  }

  /** Called before the handler. A large response to a read-only request then waits for memory, as records do. */
  prepare(body: unknown, broker: BrokerContext): void {
    if (isRepeatable(this.header.apiKey)) this.#repeat = { body, broker, isDue: false };
    const isLarge = (this.charge?.decodedBytes ?? 0) > INLINE_DECODED_BYTES_MAX;
    // A handler releases its views as soon as it has responded.
    if (isLarge && !this.handler.api.hasViewsInResponse) this.#encodingSlices = broker.slices;
  }

  onMemoryGranted(): void {
    this.#handleAgain().catch((error: unknown) => this.fail(error));
  }

  async #handleAgain(): Promise<void> {
    const repeat = this.#repeat;
    if (repeat === null) return;
    const { body, broker } = repeat;
    if (broker.slices.isUsedUp) await broker.slices.wait();
    if (!this.isOpen) return;
    this.#repeat = null;
    const startMs = broker.clock.monotonic();
    const running = this.handler.handle(body, this, broker);
    broker.slices.spendSince(startMs);
    await running;
  }

  /** Drops the encoded response if there is no memory to send it, and the request can be handled again. */
  #dropsResponse(): boolean {
    if (this.#repeat === null || (this.charge?.decodedBytes ?? 0) > REPEATED_DECODED_BYTES_MAX) return false;
    const sizeBytes = this.chunks.reduce((sum, chunk) => sum + chunk.length, 0);
    if (this.reserveResponse(sizeBytes, this)) return false;
    this.#repeat.isDue = true;
    this.chunks = NO_ITEMS;
    this.errorCode = 0;
    return true;
  }

  get isOpen(): boolean {
    return this.state === "waiting";
  }

  may(operation: Operation, type: ResourceType, name: string): boolean {
    return this.client === null || this.client.may(operation, type, name, this.handler.api.name);
  }

  mayAny(operation: Operation, type: ResourceType): boolean {
    return this.client === null || this.client.mayAny(operation, type, this.handler.api.name);
  }

  holds(operation: Operation, type: ResourceType, name: string): boolean {
    return this.client === null || this.client.rights.allows(operation, type, name);
  }

  sees(operation: Operation, type: ResourceType, name: string): boolean {
    return this.client === null || this.client.sees(operation, type, name);
  }

  answer(response: unknown, isErrorFree = false): void {
    if (!isErrorFree && this.isOpen) this.errorCode ||= firstErrorIn(response);
    this.#say(response, "ready");
  }

  answerLast(response: unknown): void {
    if (this.isOpen) this.errorCode ||= firstErrorIn(response);
    this.#say(response, "closing");
  }

  answerNothing(): void {
    if (this.isOpen) this.#end("ready");
  }

  close(): void {
    if (this.isOpen) this.#end("closing");
  }

  fail(error: unknown): void {
    if (this.isOpen) this.#owner.onFailed(this, error);
  }

  /** The client has disconnected: notifies the handler, if it is still waiting. */
  abandon(): void {
    this.releaseChunks();
    if (!this.isOpen) return;
    this.state = "abandoned";
    const tell = this.onGone;
    this.onGone = ignore;
    this.onHurry = ignore;
    tell();
  }

  #say(response: unknown, state: State): void {
    const tell = this.onResponse;
    this.onResponse = null;
    tell?.(response);
    if (!this.isOpen || this.#repeat?.isDue === true) return;
    const throttled = this.#isBareToken ? response : this.#withThrottle(response);
    if (this.#encodingSlices === null) return this.#encode(throttled, state);
    this.onGone = ignore;
    this.onHurry = ignore;
    this.#encodingSlices.defer(this.#encode.bind(this, throttled, state));
  }

  #encode(response: unknown, state: State): void {
    // The client may have disconnected while the response waited for its time slice.
    if (!this.isOpen) return;
    const { apiVersion: version, correlationId } = this.header;
    try {
      this.chunks = this.#isBareToken
        ? bareToken(response as SaslAuthenticateResponse)
        : writeResponse(this.handler.api, { version, correlationId }, response as never).chunksWithRanges();
    } catch (cause) {
      return this.fail(unencodable(cause));
    }
    if (!this.#dropsResponse()) this.#end(state);
  }

  #withThrottle(response: unknown): unknown {
    if (this.quotaCharge !== null) this.#owner.onQuotaCharge(this, this.quotaCharge);
    const { throttleMs } = this;
    if (throttleMs === 0) return response;
    this.#owner.throttleFor(throttleMs);
    return { ...(response as object), throttleTimeMs: throttleMs };
  }

  #end(state: State): void {
    if (this.#byteCounter !== null) for (const chunk of this.chunks) this.#byteCounter.bytes += chunk.length;
    this.state = state;
    this.onGone = ignore;
    this.onHurry = ignore;
    this.#owner.onReady(this);
  }
}

/** A writer's assertion would stop the broker. But encoding changes no state, so only the connection has to close. */
export const unencodable = (cause: unknown): Error =>
  new Error(`a response could not be encoded: ${String(cause)}`, { cause });

/** A failed authentication has no response of this kind: the client sees the connection close. */
function bareToken({ errorCode, authBytes }: SaslAuthenticateResponse): Uint8Array[] {
  if (errorCode !== 0) return [];
  const size = Buffer.alloc(SIZE_BYTES);
  size.writeInt32BE(authBytes.length);
  return [Buffer.concat([size, authBytes])];
}

function ignore(): void {}
