import { isTidemarkError } from "#base/errors.ts";
import type { BrokerEpoch, BrokerId, Incarnation } from "#base/ids.ts";
import { encodeLine, LineDecoder } from "#base/json-lines.ts";
import { CONTROL_LINE_BYTES_MAX, type Registration, type ToBroker, type ToController } from "#contract/control.ts";
import type { WaitingDeadLetters } from "#contract/dead-letters.ts";
import type { MirrorLagSummary } from "#contract/mirror-lag.ts";
import { PieceJoiner } from "#contract/row-pieces.ts";
import type { ByteStream } from "#ports/network.ts";
import { parseToController } from "./parse-messages.ts";

/** A broker that does not read its stream is disconnected before it fills the controller's memory. */
const WAITING_BYTES_MAX = 128 * 1024 * 1024;
/** The stream is given no more while so much is pending in it: TLS makes a copy for each broker. */
const PENDING_BYTES_MAX = 64 * 1024;

/** Which broker a stream belongs to, once its registration was committed. */
export interface SessionHolder {
  readonly broker: BrokerId;
  readonly incarnation: Incarnation;
  readonly epoch: BrokerEpoch;
}

export interface SessionHandlers {
  onMessage(session: Session, message: ToController): void;
  onClose(session: Session, reason: string): void;
  /** The broker has taken a part of what waits for it. */
  onProgress?(session: Session): void;
}

/** One broker's control stream: newline-delimited JSON in both directions. */
export class Session {
  readonly #stream: ByteStream;
  readonly #handlers: SessionHandlers;
  /** null until the registration was committed. */
  holder: SessionHolder | null = null;
  /** Null until it has asked to register. */
  registration: Registration | null = null;
  /** As the broker last reported. It is not stored: every registration and heartbeat repeats it. */
  lacksOauthKeys = false;
  /** From the last heartbeat. */
  mirrorLag: MirrorLagSummary | undefined;
  waitingDeadLetters: readonly WaitingDeadLetters[] | undefined;
  readonly #joiner = new PieceJoiner();
  readonly #waiting: { readonly chunks: Iterator<Uint8Array>; readonly sizeBytes: number }[] = [];
  #waitingBytes = 0;
  #isOpen = true;
  #reason = "the stream was disconnected";

  constructor(stream: ByteStream, handlers: SessionHandlers) {
    this.#stream = stream;
    this.#handlers = handlers;
    const decoder = new LineDecoder(CONTROL_LINE_BYTES_MAX);
    stream.onData = (chunk) => this.#receive(decoder, chunk);
    stream.onDrain = () => {
      if (this.#waiting.length > 0) handlers.onProgress?.(this);
      this.#pump();
    };
    stream.onClose = () => {
      this.#waiting.length = 0;
      this.#isOpen = false;
      handlers.onClose(this, this.#reason);
    };
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  get remote(): string {
    return this.#stream.remote;
  }

  send(message: ToBroker): void {
    this.sendLine(encodeLine(message));
  }

  /** The same bytes may go to many. */
  sendLine(line: Uint8Array): void {
    this.sendChunks([line], line.length);
  }

  /**
   * Takes each chunk when the broker has read those before it.
   * @param sizeBytes  counts as the broker's backlog until the last chunk is taken.
   */
  sendChunks(chunks: Iterable<Uint8Array>, sizeBytes: number): void {
    if (!this.#isOpen) return;
    this.#waiting.push({ chunks: chunks[Symbol.iterator](), sizeBytes });
    this.#waitingBytes += sizeBytes;
    this.#pump();
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.break("the broker is not reading from the stream");
  }

  /** Sends what is pending, then closes. */
  close(): void {
    this.#stream.close();
  }

  break(reason: string): void {
    if (!this.#isOpen) return;
    this.#reason = reason;
    this.#isOpen = false;
    this.#stream.destroy();
  }

  #pump(): void {
    while (this.#isOpen && this.#waiting.length > 0 && this.#stream.pendingBytes <= PENDING_BYTES_MAX) {
      const next = this.#waiting[0]!.chunks.next();
      if (next.done === true) this.#waitingBytes -= this.#waiting.shift()!.sizeBytes;
      else this.#stream.write(next.value);
    }
  }

  #receive(decoder: LineDecoder, chunk: Uint8Array): void {
    let messages: (ToController | null)[];
    try {
      messages = this.#joiner.push(decoder.push(chunk), parseToController);
    } catch (error) {
      this.break(isTidemarkError(error) ? error.message : String(error));
      return;
    }
    for (const message of messages) {
      if (!this.#isOpen) return;
      if (message === null) return this.break("the broker sent an invalid control message");
      this.#handlers.onMessage(this, message);
    }
  }
}
