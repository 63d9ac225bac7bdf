import type { ByteStream } from "#ports/network.ts";
import type { ThreadLink } from "./thread-link.ts";

/*
 * Sockets stay in the main thread, which has the port, TLS and the check of tokens. A controller's thread gets their
 * bytes. Each side hears what the other has taken, so a slow reader holds its writer back as on a socket.
 */

/** What the main thread does with a socket when the controller's thread says so. */
export interface SocketCalls {
  write(id: number, chunk: Uint8Array): void;
  operate(id: number, operation: "pause" | "resume" | "close" | "destroy"): void;
}

/** What the controller's thread hears of a socket. */
export interface SocketEvents {
  received(id: number, chunk: Uint8Array): void;
  /** The oldest chunk that was pending. */
  sent(id: number): void;
  closed(id: number): void;
}

export type RelayedSocket = Pick<ByteStream, "remote" | "features"> & { readonly id: number };

/** The main thread stops reading a socket while the controller's thread is so far behind. */
const UNREAD_BYTES_MAX = 256 * 1024;

interface Held {
  readonly stream: ByteStream;
  unreadBytes: number;
  isPaused: boolean;
}

/** The main thread's side. */
export class HeldSockets {
  readonly #link: Pick<ThreadLink<SocketEvents>, "ask" | "tell">;
  readonly #held = new Map<number, Held>();
  #lastId = 0;

  readonly calls: SocketCalls = {
    write: (id, chunk) => this.#held.get(id)?.stream.write(chunk, () => this.#link.tell("sent", id)),
    operate: (id, operation) => {
      const held = this.#held.get(id);
      if (held === undefined) return;
      if (operation === "close" || operation === "destroy") return held.stream[operation]();
      held.isPaused = operation === "pause";
      regulate(held, 0);
    },
  };

  constructor(link: Pick<ThreadLink<SocketEvents>, "ask" | "tell">) {
    this.#link = link;
  }

  hold(stream: ByteStream): RelayedSocket {
    const id = ++this.#lastId;
    const held: Held = { stream, unreadBytes: 0, isPaused: false };
    this.#held.set(id, held);
    stream.onData = (chunk) => {
      const { length } = chunk;
      regulate(held, length);
      void this.#link.ask("received", id, new Uint8Array(chunk)).then(() => regulate(held, -length));
    };
    stream.onClose = () => {
      this.#held.delete(id);
      this.#link.tell("closed", id);
    };
    return { id, remote: stream.remote, features: stream.features };
  }

  destroyAll(): void {
    for (const { stream } of this.#held.values()) stream.destroy();
  }
}

function regulate(held: Held, moreBytes: number): void {
  held.unreadBytes += moreBytes;
  if (held.isPaused || held.unreadBytes > UNREAD_BYTES_MAX) held.stream.pause();
  else held.stream.resume();
}

type ToSockets = Pick<ThreadLink<SocketCalls>, "tell" | "shared">;

/** The side of the controller's thread. */
export class RelayedStreams {
  readonly #link: ToSockets;
  readonly #streams = new Map<number, RelayedStream>();

  readonly events: SocketEvents = {
    received: (id, chunk) => this.#streams.get(id)?.onData(Buffer.from(chunk.buffer)),
    sent: (id) => this.#streams.get(id)?.onSent(),
    closed: (id) => {
      this.#streams.get(id)?.onEnd();
      this.#streams.delete(id);
    },
  };

  constructor(link: ToSockets) {
    this.#link = link;
  }

  open(socket: RelayedSocket): ByteStream {
    const stream = new RelayedStream(this.#link, socket);
    this.#streams.set(socket.id, stream);
    return stream;
  }
}

function ignore(): void {}

class RelayedStream implements ByteStream {
  readonly remote: string;
  readonly features: ReadonlySet<string>;
  pendingBytes = 0;
  onData: (chunk: Uint8Array) => void = ignore;
  onDrain: () => void = ignore;
  onClose: () => void = ignore;
  /** The link gathers the writes of a turn anyway. */
  readonly cork = ignore;
  readonly uncork = ignore;
  readonly #link: ToSockets;
  readonly #id: number;
  readonly #pending: { readonly sizeBytes: number; readonly onSent: () => void }[] = [];
  #isWritable = true;

  constructor(link: ToSockets, { id, remote, features }: RelayedSocket) {
    this.#link = link;
    this.#id = id;
    this.remote = remote;
    this.features = features;
  }

  write(chunk: Uint8Array, onSent: () => void = ignore): void {
    if (!this.#isWritable) return;
    this.pendingBytes += chunk.length;
    this.#pending.push({ sizeBytes: chunk.length, onSent });
    this.#link.tell("write", this.#id, this.#link.shared(chunk));
  }

  pause(): void {
    this.#link.tell("operate", this.#id, "pause");
  }

  resume(): void {
    this.#link.tell("operate", this.#id, "resume");
  }

  close(): void {
    this.#isWritable = false;
    this.#link.tell("operate", this.#id, "close");
  }

  destroy(): void {
    this.#isWritable = false;
    this.onData = ignore;
    this.#link.tell("operate", this.#id, "destroy");
  }

  onSent(): void {
    const sent = this.#pending.shift();
    this.pendingBytes -= sent?.sizeBytes ?? 0;
    sent?.onSent();
    if (this.pendingBytes === 0) this.onDrain();
  }

  onEnd(): void {
    this.#isWritable = false;
    this.onClose();
  }
}
