/**
 * Failures of a process's surroundings: a full disk, another process that hangs up. The code that can decide catches
 * them and answers with a value, tries again, or writes one line for people.
 * docs/reference/messages.md says what they can do.
 * Errors of the Kafka protocol are values (error-codes.ts), and bugs are found by `assert`.
 */
const errorCodes = {
  DISK_FULL: { isRetriable: false },
  DISK_FAILED: { isRetriable: false },
  FILE_REFUSED: { isRetriable: false },
  LOG_CORRUPT: { isRetriable: false },
  FOLDER_IN_USE: { isRetriable: false },
  FOLDER_OF_ANOTHER_CLUSTER: { isRetriable: false },
  STORE_CORRUPT: { isRetriable: false },
  STORE_LOST: { isRetriable: false },
  STORE_FAILED: { isRetriable: true },
  PORT_IN_USE: { isRetriable: false },
  PEER_UNREACHABLE: { isRetriable: true },
  PEER_MALFORMED: { isRetriable: true },
  REFUSED: { isRetriable: false },
  BAD_INPUT: { isRetriable: false },
} as const satisfies Record<string, { isRetriable: boolean }>;

export type ErrorCode = keyof typeof errorCodes;

export class TidemarkError extends Error {
  override readonly name = "TidemarkError";
  readonly code: ErrorCode;

  /** `message` is one line that says what is wrong and what to do. */
  constructor(code: ErrorCode, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.code = code;
  }

  get isRetriable(): boolean {
    return errorCodes[this.code].isRetriable;
  }
}

/** True when the system refuses one file or folder. Others may be fine. */
export const isRefusal = (value: unknown): value is TidemarkError =>
  isTidemarkError(value) && value.code === "FILE_REFUSED";

/** True when one partition's folder is at fault and not the disk. The broker can go on with its other partitions. */
export const concernsOneFolder = (value: unknown): value is TidemarkError =>
  isRefusal(value) || (isTidemarkError(value) && value.code === "LOG_CORRUPT");

/** The system lacks a resource for the moment, which says nothing about the file. */
const SHORTAGES: readonly unknown[] = ["EAGAIN", "EINTR", "EMFILE", "ENFILE", "ENOBUFS", "ENOMEM"];

/** True when a failed read means that the disk cannot return the data. */
export const isUnreadable = (value: unknown): value is TidemarkError =>
  isTidemarkError(value) &&
  value.code === "DISK_FAILED" &&
  !SHORTAGES.includes((value.cause as { code?: unknown } | undefined)?.code);

/** Also true for an error of another realm, such as Jest's tests. */
export const isTidemarkError = (value: unknown): value is TidemarkError =>
  Error.isError(value) && value.name === "TidemarkError";
