import { isTidemarkError } from "#base/errors.ts";
import { partitionKey } from "#base/ids.ts";
import { BLOCK_BYTES, walFileIdOf, walFileName } from "../storage/wal/commit-format.ts";
import { type LoggedFile, logsIn, readBatches } from "../storage/wal/logged-batches.ts";
import type { Task } from "../tasks/task.ts";
import { requireSpace } from "./copy-files.ts";
import type { PendingCopies, PendingHost } from "./pending-copies.ts";

const RETRY_MS = 60_000;
/** A file with this suffix is not a write-ahead log to any version. */
const SUFFIX = ".unreplayed";
/** A copy's directory, and the unused part of its last block. */
const OVERHEAD_BYTES = 2 * BLOCK_BYTES;

interface UnreplayedFile extends LoggedFile {
  /** The keys of the partitions that earlier attempts have copied completely. */
  readonly copied: Set<string>;
}

/**
 * Turns the files of a write-ahead log that must not be replayed into pending copies (docs/adr/0090). A file that
 * cannot be copied is renamed, which needs no space, and is retried. Idle without such a file.
 */
export class UnreplayedFiles {
  readonly #host: PendingHost;
  readonly #pending: PendingCopies;
  readonly #renamed = new Set<UnreplayedFile>();
  readonly #retries: Task;

  constructor(host: PendingHost, pending: PendingCopies) {
    this.#host = host;
    this.#pending = pending;
    this.#retries = host.tasks.add({
      intervalMs: () => RETRY_MS,
      isDue: () => this.#renamed.size > 0,
      step: async () => {
        for (const file of this.#renamed) await this.#orLog(file, () => this.#retry(file));
      },
      onError: host.onBug,
    });
  }

  /** Takes over an entry of the data directory, if it is a file that an earlier process has renamed. */
  adopt(path: string): void {
    const fileId = path.endsWith(SUFFIX) ? walFileIdOf(path.slice(0, -SUFFIX.length)) : null;
    if (fileId !== null) this.#add({ fileId, path, copied: new Set() });
  }

  /** The caller may delete the file afterwards. @throws TidemarkError if it can be neither copied nor renamed */
  async keep(fileId: string): Promise<void> {
    const { disk } = this.#host;
    const file = { fileId, path: walFileName(fileId), copied: new Set<string>() };
    if (await this.#orLog(file, () => this.#copy(file))) return;
    await disk.rename(file.path, file.path + SUFFIX);
    this.#add({ ...file, path: file.path + SUFFIX });
    await disk.syncFolder("");
  }

  #add(file: UnreplayedFile): void {
    this.#renamed.add(file);
    this.#retries.wakeWithin(RETRY_MS);
  }

  async #retry(file: UnreplayedFile): Promise<void> {
    const { disk } = this.#host;
    await this.#copy(file);
    await disk.remove(file.path);
    await disk.syncFolder("");
    this.#renamed.delete(file);
  }

  async #copy(file: UnreplayedFile): Promise<void> {
    const { disk } = this.#host;
    const logs = (await logsIn(disk, file)).filter((log) => !file.copied.has(partitionKey(log)));
    if (logs.length === 0) return;
    // The copies must not take the space that the checkpoints need.
    const copyBytes = logs.reduce((sum, { sizeBytes }) => sum + sizeBytes + OVERHEAD_BYTES, 0);
    await requireSpace(disk, copyBytes);
    await readBatches(disk, file, logs, async (log, { batches, isLast }) => {
      await this.#pending.keepUnreplayed(log, batches);
      if (isLast) file.copied.add(partitionKey(log));
    });
  }

  /** False after a disk error. */
  async #orLog({ fileId }: UnreplayedFile, work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      const fields = { file: walFileName(fileId) + SUFFIX, why: error.message };
      this.#host.logger.error("cannot set aside the records of a write-ahead log; keeping it and retrying", fields);
      return false;
    }
  }
}
