import { writeSync, writevSync } from "node:fs";
import type { Socket } from "node:net";
import { releaseBlock } from "../base/memory-pool.ts";
import { NO_FEATURES } from "../contract/features.ts";
import { type Chunk, type FileRange, isInMemory } from "../base/file-range.ts";
import { type Lease, leaseOf } from "../base/slab-pool.ts";
import type { ReadPlanner } from "../base/slab-receiver.ts";
import { sentBytesOf } from "../base/socket-progress.ts";
import type { ByteStream } from "../ports/network.ts";
import { sendCloseNotify } from "./tls/close-notify.ts";

function ignore(): void {}

/** Chunks up to this size together are copied into one write. For more, the copy would cost as much as it saves. */
const GATHERED_BYTES_MAX = 32 * 1024;
/** V8 keeps arrays up to this size in its heap, and would allocate other memory to pass one to a system call. */
const IN_HEAP_BYTES_MAX = 64;
/** All sockets share this block: a stream fills it and hands it to the kernel in one synchronous step. */
const gatherBlock: Uint8Array = Buffer.allocUnsafeSlow(GATHERED_BYTES_MAX);
/** With TLS, Node would copy the chunks of one write into new memory each time. */
const ENCRYPTED_BYTES_MAX = 1024 * 1024;
const encryptBlock: Uint8Array = Buffer.allocUnsafeSlow(ENCRYPTED_BYTES_MAX);

/** The socket uses TLS. Node sets this field on a TLSSocket, `reusingSocket` on the sockets that it makes. */
export const isEncrypted = (socket: Socket): boolean => "encrypted" in socket;

/** One chunk that was written while the stream was corked. */
interface Written<Part = Uint8Array> {
  readonly chunk: Part;
  readonly onSent: (() => void) | undefined;
  readonly lease: Lease | null;
}

function onWritten({ onSent, lease }: Written): void {
  lease?.release();
  onSent?.();
}

/** A chunk that has to wait for the peer. It is copied if slow peers hold their share of the slabs already. */
function waiting(written: Written): Written {
  const { chunk, onSent, lease } = written;
  if (lease === null || lease.tryWait()) return written;
  const copy = new Uint8Array(chunk);
  lease.release();
  return { chunk: copy, onSent, lease: null };
}

/**
 * A TCP socket as a `ByteStream`. No other code may read from the socket or write to it afterwards. The stream reports
 * an error of the socket as its end: it calls `onClose` exactly once. It calls `onDrain` when the kernel has taken all
 * pending bytes, if more than the socket's own limit (64 KiB) were pending.
 */
export const socketStream = (socket: Socket, features = NO_FEATURES): ByteStream & ReadPlanner =>
  isEncrypted(socket) ? new TlsStream(socket, features) : new PlainStream(socket, features);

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

/** Copies the chunks into the block. Returns their size in bytes. */
function gather(written: readonly Written[], block: Uint8Array): number {
  let bytes = 0;
  for (const { chunk } of written) {
    block.set(chunk, bytes);
    bytes += chunk.length;
  }
  return bytes;
}

const STREAM = Symbol("stream");

/** A socket that knows its stream. All sockets then share their listeners: closures would cost each 400 bytes. */
type OwnedSocket = Socket & { [STREAM]: SocketStream<Chunk> };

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

/** Everything except how chunks reach the socket. */
abstract class SocketStream<Part extends Chunk> implements ByteStream {
  readonly remote: string;
  readonly features: ReadonlySet<string>;
  protected readonly socket: Socket;
  #isClosed = false;
  #isPaused = false;
  /** The other side closed while the stream was paused. */
  #isEndDue = false;
  protected corks = 0;
  /** Chunks that the socket does not have yet. */
  protected written: Written<Part>[] = [];
  protected writtenBytes = 0;
  onData: (chunk: Uint8Array) => void = ignore;
  onDrain: () => void = ignore;
  onClose: () => void = ignore;
  readPlanner: ReadPlanner | null = null;

  constructor(socket: Socket, features: ReadonlySet<string>) {
    this.socket = socket;
    this.features = features;
    this.remote = `${socket.remoteAddress ?? "unknown"}:${socket.remotePort ?? 0}`;
    socket.setNoDelay(true);
    socket.setTimeout(0);
    (socket as OwnedSocket)[STREAM] = this;
    socket.on("data", onSocketData);
    socket.on("error", ignore);
    // The stream, not Node, decides when the socket closes after the other side has closed.
    socket.allowHalfOpen = true;
    socket.on("end", onSocketEnd);
    socket.on("close", onSocketClose);
  }

  /** Sends what is written, as far as possible now. */
  protected abstract send(): void;
  /** Passes all that is written to the socket, which is about to close. */
  protected abstract sendAll(): void;

  get pendingBytes(): number {
    return this.socket.writableLength + this.writtenBytes;
  }

  get drainedBytes(): number {
    return sentBytesOf(this.socket);
  }

  write(chunk: Uint8Array, onSent?: () => void): void {
    this.add({ chunk: chunk as Part, onSent, lease: leaseOf(chunk) });
  }

  protected add(written: Written<Part>): void {
    if (!this.socket.writable) return written.lease?.release();
    this.written.push(written);
    this.writtenBytes += written.chunk.length;
    if (this.corks === 0) this.send();
  }

  protected takeAll(): Written<Part>[] {
    const { written } = this;
    this.written = [];
    this.writtenBytes = 0;
    return written;
  }

  /** Leaves a chunk to Node, which sends it when the kernel has room. */
  protected queue(written: Written): void {
    const kept = waiting(written);
    if (kept.onSent === undefined && kept.lease === null) this.socket.write(kept.chunk);
    else this.socket.write(kept.chunk, (error) => (error ? kept.lease?.release() : onWritten(kept)));
  }

  cork(): void {
    this.corks++;
  }

  uncork(): void {
    if (--this.corks === 0) this.send();
  }

  pause(): void {
    this.#isPaused = true;
    this.socket.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#isClosed) return;
    if (this.#isEndDue) this.close();
    else this.socket.resume();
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
    if (this.socket.writable) this.sendAll();
    this.socket.destroySoon();
  }

  destroy(): void {
    this.socket.destroy();
  }

  ended(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const { lease } of this.takeAll()) lease?.release();
    this.onClose();
  }
}

/**
 * Writes to the socket's descriptor while Node has nothing queued, because a write through Node's stream costs several
 * objects and a further callback (docs/adr/0050). Node gets what the kernel does not take at once.
 */
class PlainStream extends SocketStream<Chunk> {
  /** Negative until it is known, and on Windows. */
  #descriptor = -1;
  /** The slab that Node reads into next. Node keeps its address until that read, or until the socket has closed. */
  #target: Lease | null = null;

  constructor(socket: Socket, features: ReadonlySet<string>) {
    super(socket, features);
    socket.on("drain", onSocketDrain);
  }

  writeRange(range: FileRange): void {
    this.add({ chunk: range, onSent: undefined, lease: null });
  }

  nextRead(): Uint8Array | number | null {
    const next = this.readPlanner?.nextRead() ?? null;
    this.#target?.release();
    this.#target = next === null || typeof next === "number" ? null : leaseOf(next);
    return next;
  }

  override ended(): void {
    this.#target?.release();
    super.ended();
  }

  protected sendAll(): void {
    this.send();
  }

  protected send(): void {
    if (this.written.length === 0) return;
    const written = this.takeAll();
    let at = 0;
    while (at < written.length && this.#isDirect()) {
      const { chunk } = written[at]!;
      if (isInMemory(chunk)) at = this.#sendFrom(written, at);
      else {
        this.#queueRest(chunk.sendTo(this.#descriptor));
        at++;
      }
    }
    if (at === written.length) return;
    this.socket.cork();
    for (const { chunk, onSent, lease } of written.slice(at)) {
      if (!this.socket.writable) lease?.release();
      else if (isInMemory(chunk)) this.queue({ chunk, onSent, lease });
      else this.#queueRest(chunk.sendTo(null));
    }
    this.socket.uncork();
  }

  /** A socket that is not writable may have closed its descriptor, and another file may have the number. */
  #isDirect(): boolean {
    const { socket } = this;
    if (!socket.writable || socket.connecting || socket.writableLength > 0) return false;
    if (this.#descriptor < 0) this.#descriptor = (socket as { _handle?: { fd?: number } })._handle?.fd ?? -1;
    return this.#descriptor >= 0;
  }

  /** Sends the chunks from index `from` up to the next file range. Returns the index after them. */
  #sendFrom(all: readonly Written<Chunk>[], from: number): number {
    let to = from;
    let sizeBytes = 0;
    for (; to < all.length && isInMemory(all[to]!.chunk); to++) sizeBytes += all[to]!.chunk.length;
    const written = (to - from === all.length ? all : all.slice(from, to)) as readonly Written[];
    let sentBytes = writeNow(this.#descriptor, written, sizeBytes);
    const isPartial = sentBytes < sizeBytes;
    if (isPartial) this.socket.cork();
    for (const one of written) {
      const { chunk, onSent, lease } = one;
      if (sentBytes >= chunk.length) onWritten(one);
      else this.queue({ chunk: chunk.subarray(Math.max(0, sentBytes)), onSent, lease });
      sentBytes -= chunk.length;
    }
    if (isPartial) this.socket.uncork();
    return to;
  }

  #queueRest(rest: Uint8Array | null): void {
    if (rest === null) this.destroy();
    else if (rest.length > 0) this.queue({ chunk: rest, onSent: () => releaseBlock(rest), lease: null });
  }
}

/** Returns how many bytes the kernel has taken. After an error that is 0: Node's write then waits or reports it. */
function writeNow(descriptor: number, written: readonly Written[], sizeBytes: number): number {
  try {
    if (sizeBytes <= (written.length === 1 ? IN_HEAP_BYTES_MAX : GATHERED_BYTES_MAX)) {
      return writeSync(descriptor, gatherBlock, 0, gather(written, gatherBlock), null);
    }
    if (written.length === 1) return writeSync(descriptor, written[0]!.chunk, 0, sizeBytes, null);
    return writevSync(descriptor, written.map(chunkOf));
  } catch {
    return 0;
  }
}

const chunkOf = ({ chunk }: Written): Uint8Array => chunk;

function notifyAndDestroy(socket: Socket): void {
  if (!socket.destroyed) sendCloseNotify(socket);
  socket.destroy();
}

class TlsStream extends SocketStream<Uint8Array> {
  /** So much was pending that the writer waits for `onDrain`. */
  #owesDrain = false;
  #isDestroyed = false;

  /** Node decrypts one record at a time, and copies it wherever the read goes. */
  nextRead(): null {
    return null;
  }

  /** Waits for the end of the turn: Node cannot send an alert while it completes a handshake or a write. */
  override destroy(): void {
    if (this.#isDestroyed) return;
    this.#isDestroyed = true;
    this.onData = ignore;
    this.onDrain = ignore;
    for (const { lease } of this.takeAll()) lease?.release();
    setImmediate(notifyAndDestroy, this.socket);
  }

  protected override add(written: Written): void {
    if (this.#isDestroyed) return written.lease?.release();
    const mustWait = this.socket.writableLength > 0 || this.writtenBytes + written.chunk.length > ENCRYPTED_BYTES_MAX;
    super.add(mustWait ? waiting(written) : written);
  }

  /**
   * Encrypts what is written in one step. A TLS socket is done with a write only in the next turn. Until then further
   * chunks wait here: the socket would copy them into new memory. Chunks and block are free at once, because their
   * bytes are already encrypted into other memory.
   */
  protected send(): void {
    if (this.pendingBytes > this.socket.writableHighWaterMark) this.#owesDrain = true;
    if (this.written.length === 0 || this.socket.writableLength > 0 || !this.socket.writable) return;
    const written = this.#take(ENCRYPTED_BYTES_MAX);
    const bytes = written.length === 1 ? written[0]!.chunk : encryptBlock.subarray(0, gather(written, encryptBlock));
    this.socket.write(bytes, (error) => (error ? undefined : this.#encrypted()));
    for (const one of written) onWritten(one);
  }

  protected sendAll(): void {
    this.socket.cork();
    for (const written of this.takeAll()) this.queue(written);
    this.socket.uncork();
  }

  /** The kernel has taken what was encrypted last. */
  #encrypted(): void {
    if (this.corks === 0) this.send();
    if (!this.#owesDrain || this.pendingBytes > 0) return;
    this.#owesDrain = false;
    this.onDrain();
  }

  /** The next chunks, of so many bytes together, or a single one that is larger. */
  #take(bytesMax: number): Written[] {
    let [count, bytes] = [0, 0];
    for (const { chunk } of this.written) {
      if (count > 0 && bytes + chunk.length > bytesMax) break;
      bytes += chunk.length;
      count++;
    }
    this.writtenBytes -= bytes;
    return this.written.splice(0, count);
  }
}
