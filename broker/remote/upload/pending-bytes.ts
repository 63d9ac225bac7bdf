/** The records of one partition that await their remote segment. */
export interface Pending {
  readonly sizeBytes: number;
  /** Makes them due for upload, even if they do not fill a remote segment. */
  hurry(): void;
}

type Uploader = "tiering" | "backup";

/**
 * Applies `remote.log.pending.max.bytes` to the whole broker. A partition's remote segments are written either by
 * tiering or by backup, and only that one reports the partition, so no byte counts twice.
 */
export class PendingBytes {
  readonly #bytesMax: () => number;
  readonly #reported: Record<Uploader, readonly Pending[]> = { tiering: [], backup: [] };

  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax;
  }

  /** Replaces the uploader's last report. The largest backlogs are uploaded early, until the rest fits the limit. */
  report(uploader: Uploader, backlogs: readonly Pending[]): void {
    this.#reported[uploader] = backlogs;
    const all = this.#reported.tiering.concat(this.#reported.backup);
    let excessBytes = all.reduce((sum, { sizeBytes }) => sum + sizeBytes, -this.#bytesMax());
    if (excessBytes <= 0) return;
    // The other uploader's backlogs may have been uploaded since, so they wait for its next report.
    const own = new Set(backlogs);
    for (const backlog of all.sort((one, other) => other.sizeBytes - one.sizeBytes)) {
      if (excessBytes > 0 && own.has(backlog)) backlog.hurry();
      excessBytes -= backlog.sizeBytes;
    }
  }
}
