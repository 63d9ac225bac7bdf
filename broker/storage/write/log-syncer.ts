import type { Clock } from "#base/clock.ts";
import type { Offset } from "#base/ids.ts";
import type { LogFolder } from "../log-folder.ts";
import type { LogTurns } from "../log-turns.ts";
import type { Segment } from "../segment.ts";
import type { SharedStorage } from "../shared-storage.ts";
import type { UnsyncedLog } from "./background-sync.ts";

/** Syncs a segment's file if anything was written since the last time. */
export async function syncSegment(shared: SharedStorage, segment: Segment): Promise<void> {
  const { writtenBytes } = segment;
  if (!segment.isUnsynced) return;
  await shared.files.useExisting(segment.path, (file) => file.sync());
  segment.syncedBytes = Math.max(segment.syncedBytes, Math.min(writtenBytes, segment.writtenBytes));
}

export interface SyncedLog extends UnsyncedLog {
  readonly clock: Clock;
  /** Whether acknowledgements wait for the next sync. */
  readonly isSyncAwaited: boolean;
  readonly folder: LogFolder;
  /** The segments as they are now, oldest first. */
  readonly segments: readonly Segment[];
  readonly ends: { readonly writtenEnd: Offset; readonly syncedEnd: Offset };
  readonly turns: LogTurns;
  readonly epochFiles: { sync(): Promise<void> };
  /** See InheritedTail. */
  rewriteInherited(): Promise<void>;
  /** Everything below `endOffset` is synced. */
  onSynced(endOffset: Offset): void;
  fail(error: unknown): void;
}

/** Group commit of syncs: one at a time; what is written meanwhile goes into the next. */
export class LogSyncer {
  readonly #log: SyncedLog;
  #isRunning = false;
  #hasFailed = false;
  #isAskedAgain = false;
  #waiters: (() => void)[] = [];

  constructor(log: SyncedLog) {
    this.#log = log;
  }

  /** Syncs, soon, what is written by now. */
  kick(): void {
    this.#isAskedAgain = true;
    if (this.#isRunning || this.#hasFailed) return;
    this.#isRunning = true;
    void this.#run();
  }

  /** Like `kick`. Resolves when the running sync ends, although more may follow; also after a failure. */
  async sync(): Promise<void> {
    this.kick();
    if (this.#isRunning) await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  /** Resolves when no sync is under way; also after a failure. */
  async idle(): Promise<void> {
    while (this.#isRunning) await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  async #run(): Promise<void> {
    try {
      while (this.#isAskedAgain) {
        this.#isAskedAgain = false;
        const { isSyncAwaited } = this.#log;
        const sync = this.#syncOnce();
        await (isSyncAwaited ? this.#awaited(sync) : sync);
        if (this.#isAskedAgain) this.#wake();
      }
    } catch (error) {
      this.#hasFailed = true;
      this.#log.fail(error);
    }
    this.#isRunning = false;
    this.#wake();
  }

  async #awaited(sync: Promise<void>): Promise<void> {
    const { shared } = this.#log.folder;
    const { clock } = this.#log;
    const [startMs, limitedBeforeMs] = [clock.monotonic(), shared.syncDelays.limitedMs];
    shared.awaitedSyncs++;
    try {
      await shared.diskWaits.measure(clock, sync);
      shared.syncDelays.note({ startMs, endMs: clock.monotonic(), limitedBeforeMs });
    } finally {
      shared.awaitedSyncs--;
    }
  }

  #wake(): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const wake of waiters) wake();
  }

  async #syncSegments(target: Offset): Promise<void> {
    await this.#log.rewriteInherited();
    const { folder, segments, ends } = this.#log;
    for (const segment of [...segments]) {
      // Retention may be removing the segments below the synced end.
      if (segment.endOffset > ends.syncedEnd && segment.baseOffset < target) await syncSegment(folder.shared, segment);
    }
  }

  async #syncOnce(): Promise<void> {
    const { folder } = this.#log;
    const target = this.#log.ends.writtenEnd;
    folder.shared.backgroundSync.onSyncStart(this.#log);
    // A repair must not replace a file meanwhile. `stable` may retry after an error, but a failed fsync is final.
    const errors: unknown[] = [];
    await this.#log.turns.stable(() => this.#syncSegments(target).catch((error: unknown) => void errors.push(error)));
    if (errors.length > 0) throw errors[0];
    // Recovery discards a last batch whose epoch is not stored.
    await this.#log.epochFiles.sync();
    await folder.syncName();
    await folder.syncEntries();
    folder.shared.backgroundSync.onSyncEnd(this.#log);
    this.#log.onSynced(target);
  }
}
