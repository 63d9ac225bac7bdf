import { Socket } from "node:net";
import { assert } from "../base/assert.ts";
import { NO_FEATURES } from "../contract/features.ts";
import type { ByteStream } from "../ports/network.ts";
import { intoOneBuffer } from "./receive-buffer.ts";
import { earlyFirst, isEncrypted, socketStream } from "./socket-stream.ts";

/** The part of Node's internal socket handle that is used here. Node has no public type for it. */
interface Handle {
  /** Whether the socket that owns the handle has started to read. */
  reading: boolean;
  readStop(): unknown;
  /** TLS only. The functions that Node sets here work only if a TLSSocket owns the handle. */
  onerror?: (error: Error) => void;
  onhandshakestart?: () => void;
  onhandshakedone?: () => void;
}

interface Owner {
  _handle: Handle | null;
  /** TLS only: the state that Node frees when the socket closes. */
  ssl?: Handle | null;
  encrypted?: boolean;
}

const NO_BYTES = new Uint8Array(0);

function ignore(): void {}

/** An accepted socket and the stream over it. */
export interface ReusingSocket {
  readonly socket: Socket;
  readonly stream: ByteStream;
}

/**
 * Takes over an accepted socket so that it reads into the buffer that all sockets share. By default Node allocates
 * 64 KiB for each read, and collecting that memory took a quarter of a broker's time under load (docs/adr/0012). Node's
 * `onread` option avoids this, but Node offers it only for sockets that the program creates itself. So this function
 * creates a socket with `onread` and moves the handle of the accepted socket to it. `head` holds bytes that Node has
 * already read from the accepted socket (after an HTTP upgrade).
 */
export function reusingSocket(
  accepted: Socket,
  { head = NO_BYTES, features = NO_FEATURES }: { head?: Uint8Array; features?: ReadonlySet<string> } = {},
): ReusingSocket {
  const owner = accepted as unknown as Owner;
  const handle = owner._handle;
  assert(handle !== null, "a newly accepted socket has a handle");
  handle.readStop();
  handle.reading = false;
  owner._handle = null;
  // The first read happens in a later turn. `deliver` is set by then.
  const onread = intoOneBuffer((chunk) => {
    if (deliver === null) stream.onData(chunk);
    else deliver(chunk);
    return stream.nextRead();
  });
  const socket = new Socket({ handle, onread } as unknown as ConstructorParameters<typeof Socket>[0]);
  if (isEncrypted(accepted)) moveTls(handle, { from: owner, to: socket });
  accepted.destroy();
  const stream = socketStream(socket, features);
  const deliver = head.length === 0 ? null : earlyFirst(stream, head);
  socket.resume();
  return { socket, stream };
}

/**
 * Replaces Node's functions on the handle, which throw if its owner is not a TLSSocket. Otherwise a client could end
 * the process by asking for a new handshake.
 */
function moveTls(handle: Handle, { from, to }: { from: Owner; to: Socket }): void {
  handle.onerror = to.destroy.bind(to, undefined);
  handle.onhandshakestart = ignore;
  handle.onhandshakedone = ignore;
  from.ssl = null;
  Object.assign(to, { ssl: handle, encrypted: true } satisfies Partial<Owner>);
}
