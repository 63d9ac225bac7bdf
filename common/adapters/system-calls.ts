/** A part of an open file. */
export interface FilePart {
  readonly descriptor: number;
  readonly position: number;
  readonly sizeBytes: number;
}

/** Linux system calls that `node:fs` lacks (docs/adr/0050). None has error codes: the ordinary calls do. */
export interface SystemCalls {
  /** Whether the page cache has all of a part that is not empty. Always false before Linux 6.5. */
  isCached(part: FilePart): boolean;
  /** Fills `target` from the page cache. False if the read would wait for the device, is short or fails. */
  readCached(target: Uint8Array, descriptor: number, position: number): boolean;
  /** Sends as much as the socket accepts without blocking. Returns the number of bytes, or 0 after an error. */
  sendFile(socket: number, part: FilePart): number;
  /** Syncs the whole file system of an open file, and blocks meanwhile. False after an error. */
  syncFileSystem(descriptor: number): boolean;
  /** Whether a writeback of the file has failed. A later fsync of this descriptor does not report that error again. */
  hasWriteError(descriptor: number): boolean;
  /** Whether the other end of a pipe or socket is closed. Does not block. */
  isHungUp(descriptor: number): boolean;
  /** The bytes in a pipe's buffer, or 0 after an error. */
  unreadBytes(pipe: number): number;
}

/** The C library has no function for cachestat(2). Its number is the same on x64 and arm64. */
const CACHESTAT = 451n;
const RWF_NOWAIT = 8;
const SYNC_FILE_RANGE_WAIT_BEFORE = 1;
const [POLLERR, POLLHUP] = [0x8, 0x10];
const FIONREAD = 0x541bn;
const TWO_32 = 2 ** 32;

const DEFINITIONS = {
  getpagesize: { arguments: [], return: "i32" },
  syscall: { arguments: ["i64", "i32", "pointer", "pointer", "i32"], return: "i32" },
  preadv2: { arguments: ["i32", "pointer", "i32", "i64", "i32"], return: "i32" },
  sendfile: { arguments: ["i32", "i32", "pointer", "u64"], return: "i32" },
  syncfs: { arguments: ["i32"], return: "i32" },
  sync_file_range: { arguments: ["i32", "i64", "i64", "u32"], return: "i32" },
  poll: { arguments: ["pointer", "u64", "i32"], return: "i32" },
  ioctl: { arguments: ["i32", "u64", "pointer"], return: "i32" },
} as const;

function bind(ffi: typeof import("node:ffi")): SystemCalls {
  const { functions } = ffi.dlopen(null, DEFINITIONS);
  const { getpagesize, syscall, preadv2, sendfile, syncfs, sync_file_range, poll, ioctl } = functions;
  const pageBytes = getpagesize();
  // The structures of all calls, as 64-bit fields: a file range, five page counts, an iovec, and a pollfd.
  const fields = new DataView(new ArrayBuffer(80));
  const [range, counts, iovec, pollfd] = [0, 16, 56, 72].map((at) => ffi.getRawPointer(fields.buffer) + BigInt(at));
  const lastByte = new Uint8Array(new ArrayBuffer(1));
  const readCached: SystemCalls["readCached"] = (target, descriptor, position) => {
    fields.setBigUint64(56, ffi.getRawPointer(target), true);
    fields.setUint32(64, target.length, true);
    return preadv2(descriptor, iovec!, 1, BigInt(position), RWF_NOWAIT) === target.length;
  };
  const setRange = ({ position, sizeBytes }: FilePart): void => {
    fields.setUint32(0, position % TWO_32, true);
    fields.setUint32(4, Math.floor(position / TWO_32), true);
    fields.setUint32(8, sizeBytes, true);
  };
  return {
    isCached(part) {
      const last = part.position + part.sizeBytes - 1;
      const pages = Math.floor(last / pageBytes) - Math.floor(part.position / pageBytes) + 1;
      setRange(part);
      if (syscall(CACHESTAT, part.descriptor, range!, counts!, 0) !== 0) return false;
      // cachestat also counts pages that readahead is still reading. The last page is usually read last.
      return fields.getUint32(16, true) >= pages && readCached(lastByte, part.descriptor, last);
    },
    readCached,
    sendFile(socket, part) {
      setRange(part);
      return Math.max(0, sendfile(socket, part.descriptor, range!, BigInt(part.sizeBytes)));
    },
    syncFileSystem: (descriptor) => syncfs(descriptor) === 0,
    hasWriteError: (descriptor) => sync_file_range(descriptor, 0n, 0n, SYNC_FILE_RANGE_WAIT_BEFORE) !== 0,
    isHungUp(descriptor) {
      fields.setInt32(72, descriptor, true);
      return poll(pollfd!, 1n, 0) === 1 && (fields.getUint16(78, true) & (POLLERR | POLLHUP)) !== 0;
    },
    unreadBytes: (pipe) => (ioctl(pipe, FIONREAD, counts!) === 0 ? fields.getInt32(16, true) : 0),
  };
}

/** Null if this system, this version of Node or its C library lacks one of the calls. */
export function loadSystemCalls(): SystemCalls | null {
  if (process.platform !== "linux" || !["x64", "arm64"].includes(process.arch)) return null;
  try {
    return bind(process.getBuiltinModule("node:ffi"));
  } catch {
    return null;
  }
}
