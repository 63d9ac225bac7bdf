import type { Clock, Timer } from "#base/clock.ts";
import type { ByteStream } from "#ports/network.ts";
import { messageBytesOf, PREFIX_BYTES } from "./messages.ts";

/** A stream on which each side sends one message. It is destroyed at its deadline. */
export class MessageStream {
  /** Null if the stream ended first, or if the message is too large. */
  readonly received: Promise<Uint8Array | null>;
  readonly closed: Promise<void>;
  isClosed = false;
  readonly #stream: ByteStream;
  readonly #bytesMax: number;
  readonly #timer: Timer;
  readonly #onMessage: (message: Uint8Array | null) => void;
  readonly #onClosed: () => void;
  #message = new Uint8Array(PREFIX_BYTES);
  #receivedBytes = 0;
  #hasSize = false;

  constructor(stream: ByteStream, clock: Clock, limits: { bytesMax: number; timeoutMs: number }) {
    this.#stream = stream;
    this.#bytesMax = limits.bytesMax;
    ({ promise: this.received, resolve: this.#onMessage } = Promise.withResolvers<Uint8Array | null>());
    ({ promise: this.closed, resolve: this.#onClosed } = Promise.withResolvers<void>());
    this.#timer = clock.after(limits.timeoutMs, () => this.destroy());
    stream.onData = (chunk) => this.#onData(chunk);
    stream.onDrain = () => undefined;
    stream.onClose = () => this.#end();
  }

  send(message: Uint8Array): void {
    this.#stream.write(message);
  }

  destroy(): void {
    if (!this.isClosed) this.#stream.destroy();
    this.#end();
  }

  #end(): void {
    this.isClosed = true;
    this.#timer.cancel();
    this.#onMessage(null);
    this.#onClosed();
  }

  #onData(chunk: Uint8Array): void {
    const taken = chunk.subarray(0, this.#message.length - this.#receivedBytes);
    this.#message.set(taken, this.#receivedBytes);
    this.#receivedBytes += taken.length;
    if (this.isClosed || this.#receivedBytes < this.#message.length) return;
    if (this.#hasSize) return this.#onMessage(this.#message);
    const sizeBytes = messageBytesOf(this.#message);
    if (sizeBytes > this.#bytesMax) return this.destroy();
    const prefix = this.#message;
    this.#hasSize = true;
    this.#message = new Uint8Array(sizeBytes);
    this.#message.set(prefix);
    this.#onData(chunk.subarray(taken.length));
  }
}
