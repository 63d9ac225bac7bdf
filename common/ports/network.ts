import type { FileRange } from "../base/file-range.ts";
import type { ReadPlanner } from "../base/slab-receiver.ts";

/**
 * A reliable, ordered, two-way stream of bytes: a socket, or a stream of the simulator. A chunk may hold several
 * messages, or a part of one. The receiver sets the handlers once, in the turn in which it gets the stream.
 */
export interface ByteStream {
  /** For logs: "127.0.0.1:51324". */
  readonly remote: string;
  /** The features of the other process (common/contract/features.ts). For exchanges only. */
  readonly features: ReadonlySet<string>;
  /**
   * Bytes that were written and that the network has not taken. When there are too many, the writer waits for
   * `onDrain`. A writer that has corked the stream must check again after `uncork`, which may send everything.
   */
  readonly pendingBytes: number;
  /** Grows as the network takes pending bytes. Sockets have it, because their `pendingBytes` falls by whole writes. */
  readonly drainedBytes?: number;
  /**
   * Writes a chunk, which must not change before `onSent`. A stream need not call `onSent`, and does not when it
   * breaks. `onSent` must not write to the stream. Does nothing after `close`, or when the stream has ended.
   * The stream takes its own lease or copy of a chunk in a slab.
   */
  write(chunk: Uint8Array, onSent?: () => void): void;
  /** Writes a part of a file, and destroys the stream if it cannot be read. Only plaintext sockets have this method. */
  writeRange?(range: FileRange): void;
  /** Holds what is written until `uncork`, so that it leaves in few packets. Calls may be nested. */
  cork(): void;
  uncork(): void;
  /** Stops calls of `onData`, so that the sender has to wait. Chunks that were read already may still come. */
  pause(): void;
  resume(): void;
  /** Sends what is pending, then closes. */
  close(): void;
  /** Closes without waiting for the peer. Pending bytes are lost. With TLS, a peer that reads gets `close_notify`. */
  destroy(): void;
  /** The receiver may read a chunk only until `onData` returns: the next chunk uses the same memory. */
  onData: (chunk: Uint8Array) => void;
  /** Set by a receiver that wants large frames read into slabs. */
  readPlanner?: ReadPlanner | null;
  onDrain: () => void;
  /** Called exactly once, when the stream has ended for any reason, also after `close` and `destroy`. */
  onClose: () => void;
}

/** The address at which other processes reach a process. */
export interface Address {
  readonly host: string;
  readonly port: number;
  /** The beginning of every path there. An operator has the controllers of many clusters behind one port. */
  readonly path?: string;
  /** The process speaks TLS. Undefined: not known. */
  readonly tls?: boolean;
}

/** What a probe of a process's own address found (docs/architecture.md, "Failover"). */
export type ProbeResult =
  | { readonly kind: "refused" }
  | { readonly kind: "answered"; readonly incarnation: string }
  | { readonly kind: "silent" };

/** The result of opening a stream to another process by an HTTP/1.1 upgrade. */
export type ExchangeResult =
  | { readonly kind: "accepted"; readonly stream: ByteStream }
  | { readonly kind: "refused"; readonly status: number; readonly text: string }
  | { readonly kind: "unreachable"; readonly reason: string };

/** How brokers and controllers reach each other. */
export interface Network {
  /** Opens a stream to the HTTP server at `address`. Its `path` says what the stream is for. */
  exchange(address: Address, path: string, options: { timeoutMs: number }): Promise<ExchangeResult>;
  /** Asks the process at `address` (its HTTP port) who it is: GET /v1/incarnation. */
  probe(address: Address, options: { timeoutMs: number }): Promise<ProbeResult>;
  /** Sends one small request with JSON by POST. Null when there was no answer in time. */
  post(
    address: Address,
    path: string,
    body: unknown,
    options: { timeoutMs: number },
  ): Promise<{ status: number; body: unknown } | null>;
}

/** How a broker or controller answers other processes. */
export interface ExchangeServer {
  /** Accepts or refuses a stream. Has to call `accept` or `refuse` once. */
  onExchange(path: string, accept: () => ByteStream, refuse: (status: number, text: string) => void): void;
  onPost(path: string, body: unknown): Promise<{ status: number; body: unknown }>;
  /** The answer to GET /v1/incarnation. */
  readonly incarnation: string;
}
