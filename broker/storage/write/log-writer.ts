import type { Clock } from "#base/clock.ts";
import type { Offset } from "#base/ids.ts";
import type { DiskFile } from "#ports/disk.ts";
import { topicOfFolder } from "../directory/checkpoint-format.ts";
import type { LogFolder } from "../log-folder.ts";
import type { Segment } from "../segment.ts";
import type { Tail, TailWrite } from "./tail.ts";
import { VerifiedRange } from "../read/verified-range.ts";

/** Where an appended batch went. */
export interface AppendedBatch {
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
  /** −1 with CreateTime. */
  readonly logAppendTimeMs: number;
}

const WRITE_BYTES_MAX = 4 * 1024 * 1024;
/** What may be copied into the page cache within one turn of the event loop. */
const WRITE_NOW_BYTES_MAX = 1024 * 1024;

export interface WrittenLog {
  readonly folder: LogFolder;
  readonly tail: Tail;
  readonly clock: Clock;
  readonly config: { readonly segmentBytes: number };
  readonly epochFiles: { readonly mustPrepareWrite: boolean; prepareWrite(): Promise<void> };
  /** The page cache has this write. Its chunks are valid only during the call, which precedes `onWritten`. */
  logAhead(write: TailWrite): void;
  /** Everything below `endOffset` is in the page cache. */
  onWritten(endOffset: Offset): void;
  fail(error: unknown): void;
}

/** Group commit: one write in flight; what is appended meanwhile goes into the next. */
export class LogWriter {
  readonly #log: WrittenLog;
  #isRunning = false;
  #hasFailed = false;
  /** Null unless a caller is waiting for the writes to finish. */
  #ended: PromiseWithResolvers<void> | null = null;

  constructor(log: WrittenLog) {
    this.#log = log;
  }

  /** Something was added to the tail. What is added in the same moment goes along. */
  kick(): void {
    if (this.#isRunning || this.#hasFailed) return;
    this.#isRunning = true;
    this.#log.clock.soon(() => this.#start());
  }

  /** Resolves when nothing is being written nor waiting to be; also after a failure. */
  async idle(): Promise<void> {
    while (this.#isRunning) {
      this.#ended ??= Promise.withResolvers();
      await this.#ended.promise;
    }
  }

  /** Writes what it can in this turn; what is left waits for the disk. */
  #start(): void {
    try {
      if (this.#writeNow()) return this.#end();
    } catch (error) {
      return this.#fail(error);
    }
    void this.#run();
  }

  async #run(): Promise<void> {
    try {
      // Without the attempt in the event loop, a busy log would stay in the pool, which costs several times as much.
      do await this.#writeNext();
      while (!this.#writeNow());
    } catch (error) {
      return this.#fail(error);
    }
    this.#end();
  }

  #fail(error: unknown): void {
    this.#hasFailed = true;
    this.#log.fail(error);
    this.#end();
  }

  #end(): void {
    this.#isRunning = false;
    this.#ended?.resolve();
    this.#ended = null;
  }

  /** True when nothing is left to write. */
  #writeNow(): boolean {
    const { folder, tail } = this.#log;
    const write = tail.nextWrite(WRITE_NOW_BYTES_MAX);
    if (write === null) return true;
    const { segment, chunks, position, sizeBytes } = write;
    if (!segment.isOnDisk || sizeBytes > WRITE_NOW_BYTES_MAX) return false;
    if (segment.mustPersistIndexes || this.#log.epochFiles.mustPrepareWrite) return false;
    const file = folder.shared.files.held(segment.path);
    if (file?.writeNow?.(chunks, position) !== true) return false;
    this.#wrote(write, file);
    return tail.unwrittenBytes === 0;
  }

  #wrote(write: TailWrite, file: DiskFile | null): void {
    this.#log.logAhead(write);
    this.#log.tail.wrote(write);
    const { segment, position, sizeBytes } = write;
    segment.writtenBytes = position + sizeBytes;
    file?.reserveSpace?.(this.#log.config.segmentBytes);
    // Batches are verified before they are appended.
    segment.verifiedAtWrite ??= new VerifiedRange();
    segment.verifiedAtWrite.extend(position, segment.writtenBytes, this.#log.clock.monotonic());
    this.#log.onWritten(write.endOffset);
  }

  async #writeNext(): Promise<void> {
    const { folder, tail } = this.#log;
    const segment = tail.nextWrite(1)?.segment;
    if (segment === undefined) return;
    // A busy log does not queue at a segment roll.
    const isClosed = segment.isOnDisk && folder.shared.files.peek(segment.path) === null;
    const write = (): Promise<void> => folder.shared.diskWaits.measure(this.#log.clock, this.#writeTo(segment));
    if (!isClosed && !this.#log.epochFiles.mustPrepareWrite) return await write();
    await folder.shared.coldWrites.pass(topicOfFolder(folder.path), write);
  }

  async #writeTo(segment: Segment): Promise<void> {
    const { folder, tail } = this.#log;
    if (!segment.isOnDisk) await folder.prepare(segment);
    while (this.#log.epochFiles.mustPrepareWrite) await this.#log.epochFiles.prepareWrite();
    const write = tail.nextWrite(WRITE_BYTES_MAX);
    if (write === null) return;
    // Creating a deleted file again would hide the loss of its records, and no sync would make its name durable.
    const { files } = folder.shared;
    await files.useExisting(segment.path, (file) => file.write(write.chunks, write.position), { isWrite: true });
    this.#wrote(write, files.peek(segment.path));
    if (segment.mustPersistIndexes) await segment.persistIndexes();
  }
}
