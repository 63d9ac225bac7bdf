import { readdirSync, readFileSync } from "node:fs";
import type { Socket } from "node:net";
import type { Logger } from "../base/logging.ts";
import type { FileRoom } from "../ports/file-room.ts";

/** Kept free for Node itself, ports, connections to brokers and the controller, and files that are open briefly. */
const RESERVED = 128;
const RESERVED_PART = 4;
/** Logs may always use this part of the limit: 8 means an eighth. */
const LOGS_PART = 8;
/** More open files would only cost the kernel memory for idle partitions. */
const LOG_FILES_MAX = 16_384;

/**
 * How many files and sockets this process may have open; Infinity when there is no limit. Node raises the soft limit to
 * the hard one when it starts.
 */
export function openFilesLimit(): number {
  try {
    const [, soft] = /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8")) ?? [];
    return soft === undefined ? Number.POSITIVE_INFINITY : Number(soft);
  } catch {
    // Only Linux has /proc. Node's report tells the limit on every system, but takes longer.
    const { userLimits } = process.report.getReport() as { userLimits?: { open_files?: { soft: number | string } } };
    const soft = Number(userLimits?.open_files?.soft);
    return soft > 0 ? soft : Number.POSITIVE_INFINITY;
  }
}

/** How many files and sockets this process has open; null on systems without /proc. */
export function openFilesCount(): number | null {
  try {
    return readdirSync("/proc/self/fd").length - 1; // without the descriptor that reads the folder
  } catch {
    return null;
  }
}

/**
 * Shares the files that a process may open between clients' connections and logs. Connections come first, because logs
 * open and close their files as needed. Above `connectionsMax` the broker refuses new connections.
 */
export class ProcessFiles implements FileRoom {
  readonly limit: number;
  readonly connectionsMax: number;
  onLess: () => void = () => undefined;
  readonly #logger: Logger;
  readonly #shared: number;
  #connections = 0;

  constructor(logger: Logger, limit = openFilesLimit()) {
    this.#logger = logger;
    this.limit = limit;
    this.#shared = Math.ceil(limit - Math.min(RESERVED, limit / RESERVED_PART));
    this.connectionsMax = this.#shared - Math.floor(Math.min(LOG_FILES_MAX, limit / LOGS_PART));
  }

  get logFilesMax(): number {
    return Math.min(LOG_FILES_MAX, this.#shared - this.#connections);
  }

  /** Counts a client's connection until it is closed; false when there is no room for it. */
  readonly admit = (socket: Socket): boolean => {
    const { limit, connectionsMax } = this;
    if (this.#connections >= connectionsMax) {
      this.#logger.warn("open file limit reached; rejecting a new connection", { limit, connectionsMax });
      return false;
    }
    this.#connections++;
    socket.on("close", this.#onClosed);
    this.onLess();
    return true;
  };

  readonly #onClosed = (): void => {
    this.#connections--;
  };

  /** The disk calls this when too many files are open: see NodeDisk. */
  readonly onShortage = (code: string): void => {
    this.#logger.warn("open file limit reached; waiting for files to be closed", { code, limit: this.limit });
  };
}
