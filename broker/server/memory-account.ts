import type { Clock } from "#base/clock.ts";
import type { ByteStream } from "#ports/network.ts";
import type { ResponseWaiter } from "../handlers/handler.ts";
import type { BytePool, MemoryWaiter, RequestMemory } from "../quotas/request-memory.ts";
import { FAST, type Reservation, SLOW, type Speed, UNMEASURED } from "../quotas/transfer-budget.ts";
import { TransferPace, WINDOW_BYTES_MIN } from "../quotas/transfer-pace.ts";

/** A transfer that is this far behind the minimum pace has stalled, if it blocks every user of its pool. */
export const STALL_MS = 3000;
/** The same limit otherwise. On a congested link, TCP's retransmissions pause a healthy connection for seconds. */
export const LONG_STALL_MS = 10_000;
/** Less unsent output is not counted: a socket reports that it has drained only above this size. */
const UNCOUNTED_OUTPUT_BYTES = 64 * 1024;
/** Records up to this size need no reservation: with the response's other fields, they usually stay uncounted. */
const SMALL_RECORDS_BYTES = 60 * 1024;
/** Responses get smaller while more than this share of their pool is in use. */
const PRESSURE_SHARE = 1 / 16;
/** What a request that waited for the pool of responses holds until it starts, so that waiters start gradually. */
const EXPECTED_RESPONSE_BYTES = 1024 * 1024;

export interface AccountShared {
  readonly memory: RequestMemory;
  readonly clock: Clock;
  /** A connection has started to wait. */
  onMemoryWait(): void;
}

/** What a connection waits for, or was granted and has not used yet. */
interface Claim extends MemoryWaiter {
  readonly pool: BytePool;
  isGranted: boolean;
}

/** What one request holds until its handler is done with it. */
export interface RequestCharge {
  frameBytes: number;
  decodedBytes: number;
  responseBytes: number;
  /** For sending a large response. */
  reservation: Reservation | null;
}

const emptyCharge = (): RequestCharge => ({ frameBytes: 0, decodedBytes: 0, responseBytes: 0, reservation: null });

/**
 * One connection's share of the broker's {@link RequestMemory}. A `take…` method that returns false has queued the
 * connection; `onGranted` is called later, and the same call then succeeds.
 */
export class MemoryAccount {
  readonly #shared: AccountShared;
  readonly #owner: { onMemoryGranted(): void };
  readonly #stream: ByteStream;
  #claim: Claim | null = null;
  /** Held for the request that is being received or waits to start. */
  #frameBytes = 0;
  #decodedBytes = 0;
  /** The incoming request's part of the transfer budget. */
  #frameReservation: Reservation | null = null;
  #isReceiving = false;
  /** Null until the first large transfer in that direction. */
  #inputPace: TransferPace | null = null;
  #outputPace: TransferPace | null = null;
  #outputBytes = 0;
  /** The share of the transfer budget in which `#outputBytes` are counted. */
  #outputSpeed: Speed = UNMEASURED;
  /** All output since `#outputBytes` was last 0. */
  #transferBytes = 0;
  /** The stream's `drainedBytes` when the progress was last measured. */
  #drainedBytes = 0;

  constructor(shared: AccountShared, owner: { onMemoryGranted(): void }, stream: ByteStream) {
    this.#shared = shared;
    this.#owner = owner;
    this.#stream = stream;
  }

  get isWaiting(): boolean {
    return this.#claim?.isGranted === false || this.#frameReservation?.state === "waiting";
  }

  /** Reserves the whole size of the incoming request, so that a request that has started can always finish. */
  takeFrame(bytes: number): boolean {
    const { memory, clock } = this.#shared;
    const pool = memory.poolForFrame(bytes);
    const pace = (this.#inputPace ??= new TransferPace());
    if (pool === memory.requests) {
      const owner = this.#owner;
      const speed = pace.speedFor(bytes);
      this.#frameReservation ??= memory.incoming.reserve(speed, bytes, owner.onMemoryGranted.bind(owner));
      if (!this.#isGranted(this.#frameReservation)) return false;
    }
    if (!this.#take(pool, bytes)) return false;
    this.#frameBytes = bytes;
    this.#isReceiving = true;
    pace.begin(clock.monotonic());
    return true;
  }

  onReceived(bytes: number): void {
    if (this.#isReceiving) this.#inputPace!.advance(bytes / this.#frameBytes, this.#shared.clock.monotonic());
  }

  onFrameComplete(): void {
    if (this.#isReceiving) this.#inputPace!.end(this.#frameBytes, this.#shared.clock.monotonic());
    this.#isReceiving = false;
    this.#releaseFrameReservation();
  }

  takeDecoded(bytes: number): boolean {
    if (this.#decodedBytes > 0) return true;
    if (!this.#take(this.#shared.memory.poolForDecoded(bytes), bytes)) return false;
    this.#decodedBytes = bytes;
    return true;
  }

  /** Whether a request with a response of unknown size may start. The response is charged once it exists. */
  takeResponseTurn(): boolean {
    const { responses } = this.#shared.memory;
    if (this.#claim === null && responses.usedBytes === 0) return true;
    if (!this.#take(responses, EXPECTED_RESPONSE_BYTES)) return false;
    // In a microtask, so that the next waiter starts only if this request's response leaves room for it.
    if (responses.waiterCount > 0) queueMicrotask(() => responses.release(EXPECTED_RESPONSE_BYTES));
    else responses.release(EXPECTED_RESPONSE_BYTES);
    return true;
  }

  /** Moves what is held for the next request to that request. Null if nothing is held. */
  start(): RequestCharge | null {
    if (this.#claim !== null) this.dropClaim();
    if (this.#frameBytes === 0 && this.#decodedBytes === 0) return null;
    const charge = {
      frameBytes: this.#frameBytes,
      decodedBytes: this.#decodedBytes,
      responseBytes: 0,
      reservation: null,
    };
    this.#frameBytes = 0;
    this.#decodedBytes = 0;
    return charge;
  }

  /** Counts a response that is being read from disk. Replaces the earlier estimate. */
  expectResponse(charge: RequestCharge | null, expectedBytes: number): RequestCharge {
    const bytes = Math.min(expectedBytes, this.#shared.memory.countedResponseBytesMax);
    const updated = charge ?? emptyCharge();
    const addedBytes = bytes - updated.responseBytes;
    updated.responseBytes = bytes;
    if (addedBytes < 0) this.#shared.memory.responses.release(-addedBytes);
    else this.#shared.memory.responses.charge(addedBytes);
    return updated;
  }

  /** See `Call.recordBytesMax`. A response takes half of the free memory, so some is left for the next response. */
  recordBytesMax(charge: RequestCharge | null, minBytes: number): number {
    const { responses, outgoing, fetchBytesMax } = this.#shared.memory;
    if (this.#outputPace?.speed === SLOW) this.#outputPace.expireSlowMark(this.#shared.clock.monotonic());
    const speed = this.#outputPace?.speed ?? UNMEASURED;
    // Consumers often start together, so other requests' disk reads count for a connection of unknown speed.
    const busyBytes = speed === FAST ? outgoing.heldBytes : responses.usedBytes - (charge?.responseBytes ?? 0);
    if (speed !== SLOW && busyBytes <= responses.limitBytes * PRESSURE_SHARE) return fetchBytesMax;
    const windowBytes = Math.max(minBytes, this.#outputPace?.windowBytes ?? WINDOW_BYTES_MIN);
    const shareBytes = Math.max(SMALL_RECORDS_BYTES, Math.floor(outgoing.freeBytes(speed) / 2));
    return Math.min(fetchBytesMax, windowBytes, shareBytes);
  }

  /** See `Call.reserveResponse`. */
  reserveResponse(request: { charge: RequestCharge | null }, sizeBytes: number, waiter: ResponseWaiter): boolean {
    if (sizeBytes === 0 || (sizeBytes <= SMALL_RECORDS_BYTES && this.#outputBytes === 0)) return true;
    const { outgoing, countedResponseBytesMax } = this.#shared.memory;
    const bytes = Math.min(sizeBytes, countedResponseBytesMax);
    const charge = (request.charge ??= emptyCharge());
    const earlier = charge.reservation;
    if (earlier?.state === "granted" && earlier.bytes >= bytes) return true;
    if (earlier !== null) outgoing.release(earlier);
    const speed = this.#outputPace?.speedFor(sizeBytes) ?? UNMEASURED;
    charge.reservation = outgoing.reserve(speed, bytes, waiter.onMemoryGranted.bind(waiter));
    return this.#isGranted(charge.reservation);
  }

  release({ frameBytes, decodedBytes, responseBytes, reservation }: RequestCharge): void {
    const { memory } = this.#shared;
    if (reservation !== null) memory.outgoing.release(reservation);
    if (frameBytes > 0) memory.poolForFrame(frameBytes).release(frameBytes);
    if (decodedBytes > 0) memory.poolForDecoded(decodedBytes).release(decodedBytes);
    if (responseBytes > 0) memory.responses.release(responseBytes);
  }

  /** Whether other connections wait for memory that `charge` holds. */
  isContended({ frameBytes, decodedBytes, responseBytes, reservation }: RequestCharge): boolean {
    const { memory } = this.#shared;
    return (
      // A request that has waited for its reservation must get the time to read its records again.
      (reservation?.hasWaited === false && memory.outgoing.isContended(reservation.speed)) ||
      (responseBytes > 0 && memory.responses.waiterCount > 0) ||
      (frameBytes > 0 && memory.poolForFrame(frameBytes).waiterCount > 0) ||
      (decodedBytes > 0 && memory.poolForDecoded(decodedBytes).waiterCount > 0)
    );
  }

  /** `bytes`: of all responses that are encoded and not yet sent. */
  setOutput(bytes: number): void {
    const now = bytes > UNCOUNTED_OUTPUT_BYTES ? bytes : 0;
    const before = this.#outputBytes;
    if (now === before) return;
    const { memory, clock } = this.#shared;
    this.#outputBytes = now;
    const pace = (this.#outputPace ??= new TransferPace());
    if (before === 0) {
      pace.begin(clock.monotonic());
      this.#outputSpeed = pace.speedFor(now);
      this.#transferBytes = 0;
      this.#drainedBytes = this.#stream.drainedBytes ?? 0;
    }
    const growth = Math.min(now, memory.countedResponseBytesMax) - Math.min(before, memory.countedResponseBytesMax);
    memory.outgoing.add(this.#outputSpeed, growth);
    if (growth > 0) memory.responses.charge(growth);
    else memory.responses.release(-growth);
    if (now > before) this.#transferBytes += now - before;
    else if (now === 0) pace.end(this.#transferBytes, clock.monotonic());
    else if (this.#stream.drainedBytes === undefined) pace.advance(1 - now / before, clock.monotonic());
  }

  /** Whether other requests wait for memory that this connection's unsent responses hold. */
  get isOutputContended(): boolean {
    const { responses, outgoing } = this.#shared.memory;
    return responses.waiterCount > 0 || (this.#outputBytes > 0 && outgoing.isContended(this.#outputSpeed));
  }

  /** Which transfer holds memory that other connections wait for, and makes too little progress. */
  stalledTransfer(): "request" | "response" | null {
    if (this.#isReceiving && this.#isInputStalled(this.#inputPace!)) return "request";
    return this.#outputBytes > 0 && this.#isOutputStalled(this.#outputPace!) ? "response" : null;
  }

  #isInputStalled(pace: TransferPace): boolean {
    const { memory, clock } = this.#shared;
    const pool = memory.poolForFrame(this.#frameBytes);
    const lagMs = pace.lagMs(clock.monotonic());
    if (pool === memory.largeRequests) return pool.waiterCount > 0 && lagMs >= STALL_MS;
    const isContended = pool.waiterCount > 0 || memory.incoming.isContended(pace.speedFor(this.#frameBytes));
    return isContended && lagMs >= LONG_STALL_MS;
  }

  #isOutputStalled(pace: TransferPace): boolean {
    const { memory, clock } = this.#shared;
    const nowMs = clock.monotonic();
    const drainedBytes = Math.max(this.#drainedBytes, this.#stream.drainedBytes ?? 0);
    pace.advance((drainedBytes - this.#drainedBytes) / this.#outputBytes, nowMs);
    this.#drainedBytes = drainedBytes;
    const blocksAll = memory.responses.waiterCount > 0 && memory.outgoing.isExceeded;
    return this.isOutputContended && pace.lagMs(nowMs) >= (blocksAll ? STALL_MS : LONG_STALL_MS);
  }

  /** The connection starts no more requests. */
  dropNext(): void {
    const charge = this.start();
    if (charge !== null) this.release(charge);
    this.onFrameComplete();
  }

  /** The connection is gone. Requests that have started release their own charges. */
  close(): void {
    this.dropNext();
    this.setOutput(0);
  }

  #isGranted({ state }: Reservation): boolean {
    if (state === "waiting") this.#shared.onMemoryWait();
    return state === "granted";
  }

  #releaseFrameReservation(): void {
    if (this.#frameReservation === null) return;
    this.#shared.memory.incoming.release(this.#frameReservation);
    this.#frameReservation = null;
  }

  #take(pool: BytePool, bytes: number): boolean {
    const claim = this.#claim;
    if (claim !== null) {
      if (!claim.isGranted) return false;
      if (claim.pool === pool && claim.bytes === bytes) {
        this.#claim = null;
        return true;
      }
      this.dropClaim();
    }
    if (pool.tryTake(bytes)) return true;
    const queued: Claim = { pool, bytes, isGranted: false, onGranted: () => this.#granted(queued) };
    this.#claim = queued;
    pool.enqueue(queued);
    this.#shared.onMemoryWait();
    return false;
  }

  #granted(claim: Claim): void {
    if (this.#claim !== claim) return;
    claim.isGranted = true;
    this.#owner.onMemoryGranted();
  }

  /** Leaves the queue, or gives back what was granted and is not used yet. */
  dropClaim(): void {
    if (!this.#isReceiving) this.#releaseFrameReservation();
    const claim = this.#claim;
    this.#claim = null;
    if (claim !== null && !claim.pool.dequeue(claim)) claim.pool.release(claim.bytes);
  }
}
