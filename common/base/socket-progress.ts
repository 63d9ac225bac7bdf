/** The part of Node's internal socket handle that is used here. Node has no public type for it. */
interface Handle {
  readonly bytesWritten?: number;
  readonly writeQueueSize?: number;
  /** TLS only: the TCP handle. */
  readonly _parent?: Handle;
}

/**
 * The bytes that Node has passed from a `net.Socket` to the kernel; 0 once the socket is closed. Unlike the socket's
 * public counters, it advances during a large write, whenever about a third of the kernel's send buffer is free.
 */
export function sentBytesOf(socket: object | null): number {
  const handle = (socket as { _handle?: Handle | null } | null)?._handle;
  const tcp = handle?._parent ?? handle;
  return (tcp?.bytesWritten ?? 0) - (tcp?.writeQueueSize ?? 0);
}
