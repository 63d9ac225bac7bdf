import type { Clock } from "#base/clock.ts";
import { Semaphore } from "#base/semaphore.ts";
import { sentBytesOf } from "#base/socket-progress.ts";
import type { BytePool } from "../../quotas/request-memory.ts";
import { TransferPace } from "../../quotas/transfer-pace.ts";

/** A transfer that takes longer is slow. A transfer that is this far behind the minimum pace has stalled. */
export const SLOW_TRANSFER_MS = 5000;
/** The share of a full pool that slow transfers may keep. HTTP requests cannot wait for memory. */
const SLOW_SHARE = 0.5;

interface ClientSocket {
  readonly bytesRead: number;
  destroy(): void;
}

interface Transfer {
  readonly socket: ClientSocket;
  readonly sinceMs: number;
  readonly pace: TransferPace;
  /** The socket's traffic when the progress was last measured. */
  movedBytes: number;
}

const movedBytesOf = (socket: ClientSocket): number => socket.bytesRead + sentBytesOf(socket);

export const OVER_BUDGET = "this broker has too many requests in flight; retry the request";

/** What one request holds of the pool. */
export interface Holding {
  heldBytes(): number;
  /** False when there is no room for `bytes` more. */
  take(bytes: number): boolean;
  /** Counts memory that is already allocated. */
  charge(bytes: number): void;
  /** Gives back all but `bytes`. */
  keep(bytes: number): void;
  /** From now on the broker waits for the client. A later call does not restart the time. */
  beginTransfer(): void;
  endTransfer(): void;
  release(): void;
}

/** Bounds the memory of all HTTP request bodies and unsent responses together. */
export class HttpMemory {
  /** Long lines are parsed one at a time: each takes up to ten times its size in the heap, outside the pool. */
  readonly longLines = new Semaphore(1);
  readonly #pool: BytePool;
  readonly #clock: Clock;
  /** Transfers in progress, the oldest first. */
  readonly #transfers = new Map<Holding, Transfer>();

  constructor(pool: BytePool, clock: Clock) {
    this.#pool = pool;
    this.#clock = clock;
  }

  /** Whether a request whose response may be large can start. */
  get hasRoom(): boolean {
    return this.#take(0);
  }

  hold(socket: ClientSocket): Holding {
    let heldBytes = 0;
    const holding: Holding = {
      heldBytes: () => heldBytes,
      take: (bytes) => {
        if (!this.#take(bytes)) return false;
        heldBytes += bytes;
        return true;
      },
      charge: (bytes) => {
        this.#pool.charge(bytes);
        heldBytes += bytes;
      },
      keep: (bytes) => {
        const freed = Math.max(0, heldBytes - bytes);
        heldBytes -= freed;
        this.#pool.release(freed);
      },
      beginTransfer: () => {
        if (this.#transfers.has(holding)) return;
        const sinceMs = this.#clock.monotonic();
        const pace = new TransferPace();
        pace.begin(sinceMs);
        this.#transfers.set(holding, { socket, sinceMs, pace, movedBytes: movedBytesOf(socket) });
      },
      endTransfer: () => void this.#transfers.delete(holding),
      release: () => {
        holding.endTransfer();
        holding.keep(0);
      },
    };
    return holding;
  }

  #take(bytes: number): boolean {
    const pool = this.#pool;
    let slowBytes = 0;
    for (const [holding, transfer] of this.#transfers) {
      if (pool.usedBytes + bytes <= pool.limitBytes) break;
      const nowMs = this.#clock.monotonic();
      if (nowMs - transfer.sinceMs < SLOW_TRANSFER_MS) break;
      const { socket, pace } = transfer;
      const heldBytes = holding.heldBytes();
      const movedBytes = movedBytesOf(socket);
      pace.advance((movedBytes - transfer.movedBytes) / Math.max(1, heldBytes), nowMs);
      transfer.movedBytes = movedBytes;
      if (pace.lagMs(nowMs) < SLOW_TRANSFER_MS && slowBytes + heldBytes <= pool.limitBytes * SLOW_SHARE) {
        slowBytes += heldBytes;
        continue;
      }
      holding.release();
      socket.destroy();
    }
    return pool.tryTake(bytes);
  }
}
