import type { Socket } from "node:net";
import { NO_FEATURES } from "../contract/features.ts";
import type { ByteStream } from "../ports/network.ts";

function ignore(): void {}

/** Chunks up to this size together are copied into one write. For more, the copy would cost as much as it saves. */
const GATHERED_BYTES_MAX = 32 * 1024;
/** All sockets share this block: a stream fills it and hands it to the kernel in one synchronous step. */
let gatherBlock: Uint8Array = Buffer.allocUnsafeSlow(GATHERED_BYTES_MAX);
/** With TLS, Node would copy the chunks of one write into new memory each time. */
const ENCRYPTED_BYTES_MAX = 1024 * 1024;
const encryptBlock: Uint8Array = Buffer.allocUnsafeSlow(ENCRYPTED_BYTES_MAX);

/** The socket uses TLS. Node sets this field on a TLSSocket, `reusingSocket` on the sockets that it makes. */
export const isEncrypted = (socket: Socket): boolean => "encrypted" in socket;

/** One chunk that was written while the stream was corked. */
interface Written {
  readonly chunk: Uint8Array;
  readonly onSent: (() => void) | undefined;
}

/**
 * A TCP socket as a `ByteStream`. No other code may read from the socket or write to it afterwards. The stream reports
 * an error of the socket as its end: it calls `onClose` exactly once. It calls `onDrain` when the kernel has taken all
 * pending bytes, if more than the socket's own limit (64 KiB) were pending.
 */
export const socketStream = (socket: Socket, features = NO_FEATURES): ByteStream => new SocketStream(socket, features);

/**
 * Returns the function that delivers chunks to `stream`. `early` holds bytes that were read before the stream existed
 * (after an HTTP upgrade). They are delivered in a later turn, before the first chunk.
 */
export function earlyFirst(stream: ByteStream, early: Uint8Array): (chunk: Uint8Array) => void {
  let waiting = early.length === 0 ? null : early;
  const deliverEarly = (): void => {
    const first = waiting;
    waiting = null;
    if (first !== null) stream.onData(first);
  };
  if (waiting !== null) setImmediate(deliverEarly);
  return (chunk) => {
    deliverEarly();
    stream.onData(chunk);
  };
}

/** Copies the chunks into the block. @returns what it holds of them. */
function gather(written: readonly Written[], block: Uint8Array): Uint8Array {
  let bytes = 0;
  for (const { chunk } of written) {
    block.set(chunk, bytes);
    bytes += chunk.length;
  }
  return block.subarray(0, bytes);
}

const STREAM = Symbol("stream");

/** A socket that knows its stream. All sockets then share their listeners: closures would cost each 400 bytes. */
type OwnedSocket = Socket & { [STREAM]: SocketStream };

function onSocketData(this: OwnedSocket, chunk: Uint8Array): void {
  this[STREAM].onData(chunk);
}

function onSocketDrain(this: OwnedSocket): void {
  this[STREAM].onDrain();
}

function onSocketEnd(this: OwnedSocket): void {
  this[STREAM].peerEnded();
}

function onSocketClose(this: OwnedSocket): void {
  this[STREAM].ended();
}

class SocketStream implements ByteStream {
  readonly remote: string;
  readonly features: ReadonlySet<string>;
  readonly #socket: Socket;
  readonly #isEncrypted: boolean;
  #isClosed = false;
  #isPaused = false;
  /** The other side closed while the stream was paused. */
  #isEndDue = false;
  #corks = 0;
  #written: Written[] = [];
  #writtenBytes = 0;
  /** TLS only: so much was pending that the writer waits for `onDrain`. */
  #owesDrain = false;
  onData: (chunk: Uint8Array) => void = ignore;
  onDrain: () => void = ignore;
  onClose: () => void = ignore;

  constructor(socket: Socket, features: ReadonlySet<string>) {
    this.#socket = socket;
    this.#isEncrypted = isEncrypted(socket);
    this.features = features;
    this.remote = `${socket.remoteAddress ?? "unknown"}:${socket.remotePort ?? 0}`;
    socket.setNoDelay(true);
    socket.setTimeout(0);
    (socket as OwnedSocket)[STREAM] = this;
    socket.on("data", onSocketData);
    if (!this.#isEncrypted) socket.on("drain", onSocketDrain);
    socket.on("error", ignore);
    // The stream, not Node, decides when the socket closes after the other side has closed.
    socket.allowHalfOpen = true;
    socket.on("end", onSocketEnd);
    socket.on("close", onSocketClose);
  }

  get pendingBytes(): number {
    return this.#socket.writableLength + this.#writtenBytes;
  }

  write(chunk: Uint8Array, onSent?: () => void): void {
    if (!this.#socket.writable) return;
    if (this.#corks === 0 && !this.#isEncrypted) return this.#hand(chunk, onSent);
    this.#written.push({ chunk, onSent });
    this.#writtenBytes += chunk.length;
    if (this.#corks === 0) this.#encrypt();
  }

  #hand(chunk: Uint8Array, onSent: (() => void) | undefined): void {
    if (onSent === undefined) this.#socket.write(chunk);
    else this.#socket.write(chunk, (error) => (error ? undefined : onSent()));
  }

  cork(): void {
    this.#corks++;
  }

  uncork(): void {
    if (--this.#corks > 0) return;
    if (this.#isEncrypted) this.#encrypt();
    else this.#sendWritten();
  }

  /** Copies small chunks into one write: that costs less than a `writev` with a list of them. */
  #sendWritten(): void {
    if (this.#written.length === 0) return;
    const [written, bytes] = [this.#written, this.#writtenBytes];
    this.#written = [];
    this.#writtenBytes = 0;
    if (!this.#socket.writable) return;
    const isSmall = written.length > 1 && bytes <= GATHERED_BYTES_MAX;
    if (isSmall && this.#socket.writableLength === 0 && !this.#isEncrypted) return this.#sendGathered(written);
    this.#socket.cork();
    for (const { chunk, onSent } of written) this.#hand(chunk, onSent);
    this.#socket.uncork();
  }

  #sendGathered(written: readonly Written[]): void {
    this.#socket.write(gather(written, gatherBlock));
    // The socket needs the block until the kernel has taken all of it.
    if (this.#socket.writableLength > 0) gatherBlock = Buffer.allocUnsafeSlow(GATHERED_BYTES_MAX);
    for (const { onSent } of written) onSent?.();
  }

  /**
   * Encrypts what is written in one step. A TLS socket is done with a write only in the next turn. Until then further
   * chunks wait here: the socket would copy them into new memory. Chunks and block are free at once, because their
   * bytes are already encrypted into other memory.
   */
  #encrypt(): void {
    if (this.pendingBytes > this.#socket.writableHighWaterMark) this.#owesDrain = true;
    if (this.#written.length === 0 || this.#socket.writableLength > 0 || !this.#socket.writable) return;
    const written = this.#takeWritten(ENCRYPTED_BYTES_MAX);
    const bytes = written.length === 1 ? written[0]!.chunk : gather(written, encryptBlock);
    this.#socket.write(bytes, (error) => (error ? undefined : this.#encrypted()));
    for (const { onSent } of written) onSent?.();
  }

  /** The kernel has taken what was encrypted last. */
  #encrypted(): void {
    if (this.#corks === 0) this.#encrypt();
    if (!this.#owesDrain || this.pendingBytes > 0) return;
    this.#owesDrain = false;
    this.onDrain();
  }

  /** The next chunks, of so many bytes together, or a single one that is larger. */
  #takeWritten(bytesMax: number): Written[] {
    let [count, bytes] = [0, 0];
    for (const { chunk } of this.#written) {
      if (count > 0 && bytes + chunk.length > bytesMax) break;
      bytes += chunk.length;
      count++;
    }
    this.#writtenBytes -= bytes;
    return this.#written.splice(0, count);
  }

  pause(): void {
    this.#isPaused = true;
    this.#socket.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#isClosed) return;
    if (this.#isEndDue) this.close();
    else this.#socket.resume();
  }

  /**
   * TLS reports the end together with the last bytes, even to a paused socket. The reader has not handled those bytes
   * yet: they may be a producer's last requests with acks=0.
   */
  peerEnded(): void {
    if (this.#isPaused) this.#isEndDue = true;
    else this.close();
  }

  close(): void {
    this.#sendWritten();
    this.#socket.destroySoon();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  ended(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#written = [];
    this.#writtenBytes = 0;
    this.onClose();
  }
}
